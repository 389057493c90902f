import type { Clock, Timers } from '@skep/kernel';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { ChangeCache } from './assignments/change-cache.ts';
import { NetworkIndex, assignmentView, indexEvent } from './assignments/network-index.ts';
import { SubscriberIndex } from './assignments/subscriber-index.ts';
import { retargetedTasks } from './assignments/task-traffic.ts';
import { reachOf, networkIdsOf } from './assignments/wire-objects.ts';
import type { AgentSession } from './session/agent-session.ts';

/** The minimum interval between flushes under load. */
const FLUSH_INTERVAL_MS = 8;
/** A flush yields to the event loop after this time, and then continues with the remaining sessions. */
const FLUSH_SLICE_MS = 10;

interface Ports extends ReadsState {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Sends state changes to the affected nodes as assignments. */
export class AssignmentPublisher {
  readonly #ports: Ports;
  readonly #indexes = { members: new NetworkIndex(), services: new NetworkIndex() };
  readonly #subscribers = new SubscriberIndex<AgentSession>();
  readonly #shared = new ChangeCache();
  /** Sessions with pending changes, oldest first. */
  readonly #pending = new Set<AgentSession>();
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

  sendComplete(session: AgentSession): void {
    session.requestComplete();
    this.#subscribers.upsert(session);
    this.#scheduleFlush(session);
  }

  remove(session: AgentSession): void {
    this.#subscribers.remove(session);
    this.#pending.delete(session);
  }

  /** Called when the send buffer of a session has drained. */
  unblocked(session: AgentSession): void {
    session.unblock();
    this.#scheduleFlush(session);
  }

  /** Queues the changes of an applied entry for the affected sessions. */
  applied(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      const changed = indexEvent(this.#indexes, event);
      if (changed === undefined) {
        continue;
      }
      const networkIds = [...(changed.formerNetworkIds ?? []), ...this.#indexes.members.networksOf(event.id)];
      const changes = [changed, ...retargetedTasks(tx, event)];
      for (const session of this.#subscribers.affectedBy(tx, event, networkIds)) {
        changes.forEach((change) => session.enqueue(change));
        this.#scheduleFlush(session);
      }
    }
  }

  stop(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#pending.clear();
  }

  #scheduleFlush(session: AgentSession): void {
    this.#pending.add(session);
    if (this.#cancelFlush === undefined) {
      const idleMs = this.#ports.clock.monotonicMs() - this.#lastFlushMs;
      this.#flushAfter(Math.max(0, FLUSH_INTERVAL_MS - idleMs));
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
      for (const session of this.#pending) {
        this.#pending.delete(session);
        session.flush(view);
        this.#subscribers.upsert(session);
        if (clock.monotonicMs() - startMs >= FLUSH_SLICE_MS) {
          break;
        }
      }
    });
    if (this.#pending.size > 0) {
      this.#flushAfter(0);
    } else {
      this.#shared.clear();
    }
  }
}
