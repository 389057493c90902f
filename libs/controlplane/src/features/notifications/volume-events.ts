import { isWithinLast } from '@skep/kernel';
import type { EventRecord } from '@skep/model';
import { stackOf } from '@skep/reasons';
import type { ReadTx, Subscription } from '@skep/store';

import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';
import type { WatchesState } from '../../consensus/state/state-access.ts';
import type { Condition } from './condition-types.ts';
import { EVENT_MAX_AGE_MS, EVENT_PREFIX } from './one-time-events.ts';

const ACTIONS: ReadonlySet<string> = new Set([
  'volume.failover',
  'volume.removed',
  'volume.move-failed',
  'volume.restore-failed',
  'volume.convert-failed',
  'volume.switchover-failed',
  'volume.failover-failed',
  'volume.promoted',
  'stack.restoreFailed',
]);

const EVENTS_MAX = 1000;

/** An event with its position in the history. */
export interface VolumeEvent {
  readonly id: string;
  readonly record: EventRecord;
}

/**
 * Collects the volume events that need a notification. Every manager does, so that a new leader has them too. It watches
 * applied entries, because the store drops its history as soon as the database has it.
 */
export class VolumeEvents implements LeaderDuty {
  readonly #source: WatchesState;
  #events: VolumeEvent[] = [];
  #subscription: Subscription | undefined;

  constructor(source: WatchesState) {
    this.#source = source;
  }

  start(): void {
    this.#subscription = this.#source.watch({ onReady: () => queueMicrotask(() => this.#read()) });
  }

  stop(): void {
    // A role change stops and restarts the duty. Entries that were not read yet must survive it.
    this.#read();
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  recent(nowMs: number): readonly VolumeEvent[] {
    this.#read();
    return this.#events.filter(({ record }) => isWithinLast(EVENT_MAX_AGE_MS, record.atMs, nowMs));
  }

  #read(): void {
    const result = this.#subscription?.poll(Infinity);
    for (const { history } of result?.type === 'entries' ? result.entries : []) {
      for (const { logIndex, seq, record } of history) {
        // A cancelled transfer has the severity `info`.
        if (record.type === 'event' && ACTIONS.has(record.action) && record.severity !== 'info') {
          this.#events.push({ id: `${String(logIndex)}.${String(seq)}`, record });
        }
      }
    }
    this.#events.splice(0, Math.max(0, this.#events.length - EVENTS_MAX));
  }
}

/** Describes an event in terms of the services that it affects. */
export function incidentOf(tx: ReadTx, { id, record }: VolumeEvent): Condition {
  const { action, severity, atMs, target, attributes = {} } = record;
  const volume = attributes['volume'] ?? target.name ?? '';
  const named = target.kind === 'service' ? target.name : attributes['services'];
  const services = named?.split(', ') ?? usersOf(tx, volume.split(', '));
  const name = services.length === 0 ? volume : services.join(', ');
  return {
    key: `${EVENT_PREFIX}volume:${id}`,
    // Existing channels and their stack filters receive this kind.
    kind: 'service',
    holdMs: 0,
    name,
    stack:
      target.kind === 'stack' ? target.name : stackOf(tx.byName('service', services[0] ?? '')?.spec.labels),
    severity,
    reason: { code: action, params: { ...attributes, volume, self: name }, sinceMs: atMs },
  };
}

function usersOf(tx: ReadTx, volumes: readonly string[]): string[] {
  const copies = tx.list('volume').filter(({ name }) => volumes.includes(name));
  return [...new Set(copies.flatMap(({ users = [] }) => users.map(({ service }) => service)))].sort();
}
