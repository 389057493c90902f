import type { Clock, Timers } from '@skep/kernel';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { ReadsState } from '../state-access.ts';
import type { AgentSession } from './agent-session.ts';
import type { ChangedObject } from './assignment-view.ts';
import { Audience } from './audience.ts';
import { NetworkIndex, assignmentView } from './network-index.ts';
import { SharedChanges } from './shared-changes.ts';
import { reachOf, networkIdsOf } from './wire-objects.ts';

/** The minimum interval between flushes under load. */
const FLUSH_GAP_MS = 8;
/** A flush yields to the event loop after this time, and then continues with the remaining sessions. */
const FLUSH_TURN_MS = 10;

interface Ports extends ReadsState {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Sends state changes to the affected nodes as assignments. */
export class AssignmentFlow {
  readonly #ports: Ports;
  readonly #indexes = { members: new NetworkIndex(), services: new NetworkIndex() };
  readonly #audience = new Audience<AgentSession>();
  readonly #shared = new SharedChanges();
  /** Sessions with pending changes, oldest first. */
  readonly #untold = new Set<AgentSession>();
  #cancelFlush: (() => void) | undefined;
  #lastFlushMs = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Rebuilds the indexes from the store, after an election or a snapshot restore. */
  rebuild(): void {
    const { members, services } = this.#indexes;
    members.clear();
    services.clear();
    this.#ports.view((tx) => {
      for (const member of [...tx.list('task'), ...tx.list('attachment')]) {
        members.set(member.id, networkIdsOf(member));
      }
      tx.list('service').forEach((service) => services.set(service.id, reachOf(service)));
    });
  }

  /** Queues the complete assignment set for a session. */
  tellAll(session: AgentSession): void {
    session.requestComplete();
    this.#audience.follow(session);
    this.#await(session);
  }

  leave(session: AgentSession): void {
    this.#audience.leave(session);
    this.#untold.delete(session);
  }

  /** Called when the send buffer of a session has drained. */
  unblocked(session: AgentSession): void {
    session.unblock();
    this.#await(session);
  }

  /** Queues the changes of an applied entry for the affected sessions. */
  applied(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      const changed = this.#changeOf(event);
      if (changed === undefined) {
        continue;
      }
      const networkIds = [...(changed.formerNetworkIds ?? []), ...this.#indexes.members.networksOf(event.id)];
      for (const session of this.#audience.of(tx, event, networkIds)) {
        session.note(changed);
        this.#await(session);
      }
    }
  }

  #changeOf({ kind, id, new: object }: StoreEvent): ChangedObject | undefined {
    const { members, services } = this.#indexes;
    switch (kind) {
      case 'task':
      case 'attachment': {
        const formerNetworkIds = members.set(id, object === undefined ? [] : networkIdsOf(object));
        return { kind, id, formerNetworkIds };
      }
      case 'service':
        services.set(id, object === undefined ? [] : reachOf(object));
        return { kind, id };
      case 'node':
      case 'network':
      case 'secret':
      case 'config':
        return { kind, id };
      default:
        return undefined;
    }
  }

  stop(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#untold.clear();
  }

  #await(session: AgentSession): void {
    this.#untold.add(session);
    if (this.#cancelFlush === undefined) {
      const idleMs = this.#ports.clock.monotonicMs() - this.#lastFlushMs;
      this.#flushAfter(Math.max(0, FLUSH_GAP_MS - idleMs));
    }
  }

  #flushAfter(delayMs: number): void {
    this.#cancelFlush = this.#ports.timers.after(delayMs, () => {
      this.#cancelFlush = undefined;
      this.#flush();
    });
  }

  #flush(): void {
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    this.#lastFlushMs = startMs;
    this.#ports.view((tx) => {
      const view = assignmentView(tx, this.#indexes, this.#shared);
      for (const session of this.#untold) {
        this.#untold.delete(session);
        session.flush(view);
        this.#audience.follow(session);
        if (clock.monotonicMs() - startMs >= FLUSH_TURN_MS) {
          break;
        }
      }
    });
    if (this.#untold.size > 0) {
      this.#flushAfter(0);
    } else {
      this.#shared.forget();
    }
  }
}
