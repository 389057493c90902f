import { SwarmError, formatDurationMs, isSwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import {
  decideSleep,
  reportedUntilMs,
  sleepGroupsOf,
  wakeGroup,
  type SleepDecision,
  type SleepGroup,
} from '@skep/orchestrator';
import { putToSleep } from '@skep/orchestrator/features/sleep/sleep';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ReadsProxies } from '../../cluster/dispatcher/nodes/proxy-feed.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState, type EventDraft } from '../../consensus/state/state-access.ts';

/** A request wakes a service at once. The tick finds idle services, and the other reasons to wake one. */
const TICK_MS = 1000;
const UNUSED_TICK_MS = 5000;

export interface SleepPorts extends ChangesState, ControllerPorts, ReadsProxies {
  readonly newId: () => string;
}

/** Since when a group has been in one state, by the monotonic clock. */
interface Period {
  readonly state: string;
  readonly sinceMs: number;
}

/** Any change by a user, and any sleep or wake, starts a new period. */
const stateOf = ({ members }: SleepGroup): string =>
  members
    .map(({ changedFrom, resumedAtMs, sleeping }) => [changedFrom, resumedAtMs, sleeping?.sinceMs])
    .join();

/** Stops idle services, and starts them for a request. The idle times are in memory, so a new leader counts from its election. */
export class SleepController implements Controller {
  readonly #ports: SleepPorts;
  readonly #signal: AbortSignal;
  readonly #requested = new Set<string>();
  #periods = new Map<string, Period>();
  readonly stop: () => void;

  constructor(ports: SleepPorts, term: Term) {
    this.#ports = ports;
    this.#signal = term.signal;
    this.stop = ports.proxies().onReport((report) => {
      if (report.t === 'wake' && ports.view((tx) => tx.get('service', report.serviceId)?.sleeping)) {
        this.#requested.add(report.serviceId);
        term.wake();
      }
    });
  }

  async reconcile(): Promise<number> {
    const decisions = this.#ports.view((tx) => this.#decide(tx));
    await Promise.all(decisions.map(([group, decision]) => this.#commit(group, decision)));
    return this.#periods.size === 0 ? UNUSED_TICK_MS : TICK_MS;
  }

  #decide(tx: ReadTx): [SleepGroup, SleepDecision][] {
    const { clock } = this.#ports;
    const [nowMs, atMs, activity] = [clock.nowMs(), clock.monotonicMs(), this.#ports.proxies()];
    let untilMs: number | undefined;
    const common = {
      tx,
      activity,
      nowMs,
      reportedUntilMs: () => (untilMs ??= reportedUntilMs(tx, activity, nowMs)),
    };
    const periods = new Map<string, Period>();
    const decisions = sleepGroupsOf(tx).flatMap((group): [SleepGroup, SleepDecision][] => {
      const [state, known] = [stateOf(group), this.#periods.get(group.key)];
      const sinceMs = known?.state === state ? known.sinceMs : atMs;
      const decision: SleepDecision | undefined = group.members.some(({ id }) => this.#requested.has(id))
        ? { type: 'wake' }
        : decideSleep({ ...common, group, sinceMs });
      periods.set(group.key, { state, sinceMs: decision?.type === 'busy' ? atMs : sinceMs });
      return decision === undefined || decision.type === 'busy' ? [] : [[group, decision]];
    });
    this.#periods = periods;
    // A proxy repeats its request every second.
    this.#requested.clear();
    return decisions;
  }

  async #commit(group: SleepGroup, decision: SleepDecision): Promise<void> {
    const change = (tx: WriteTx): readonly Service[] => {
      this.#signal.throwIfAborted();
      if (group.members.some(({ id, version }) => tx.get('service', id)?.version !== version)) {
        throw new SwarmError('version_conflict', 'a service changed during the decision');
      }
      if (decision.type !== 'sleep') {
        return wakeGroup(tx, group);
      }
      putToSleep(tx, decision.services);
      return decision.services;
    };
    const events = (services: readonly Service[]): EventDraft[] =>
      services.map((each) => eventOf(each, decision));
    try {
      await this.#ports.update(leaderContext(this.#ports, events), change);
    } catch (error) {
      if (!isSwarmError(error, 'version_conflict')) {
        throw error;
      }
    }
  }
}

function eventOf({ id, spec: { name } }: Service, decision: SleepDecision): EventDraft {
  const common = { severity: 'info', target: { kind: 'service', id, name } } as const;
  if (decision.type !== 'sleep') {
    return { ...common, action: 'service.woke', message: `service ${name} is waking` };
  }
  const idle = formatDurationMs(decision.idleMs);
  const message = `service ${name} sleeps after ${idle} without requests`;
  return { ...common, action: 'service.slept', message, attributes: { idle } };
}
