import type { Clock, Timers } from '@skep/kernel';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { ReadsState } from '../state-access.ts';
import type { AgentSession } from './agent-session.ts';
import type { ChangedObject } from './assignment-view.ts';
import { Audience } from './audience.ts';
import { NetworkIndex, assignmentView } from './network-index.ts';
import { SharedChanges } from './shared-changes.ts';
import { reachOf, networkIdsOf } from './wire-objects.ts';

/** Under load assignments are sent at most this often. */
const FLUSH_GAP_MS = 8;
/** Nodes are told for so long at a stretch; then others have their turn, and the rest of the nodes after them. */
const FLUSH_TURN_MS = 10;

interface Ports extends ReadsState {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Brings what changed in the state to the nodes that it concerns. */
export class AssignmentFlow {
  readonly #ports: Ports;
  readonly #indexes = { members: new NetworkIndex(), services: new NetworkIndex() };
  readonly #audience = new Audience<AgentSession>();
  readonly #shared = new SharedChanges();
  /** Sessions with something to be told, the longest waiting first. */
  readonly #untold = new Set<AgentSession>();
  #cancelFlush: (() => void) | undefined;
  #lastFlushMs = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Takes everything from the state: on becoming leader, and after a snapshot. */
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

  /** Tells a session everything, as soon as it is its turn. */
  tellAll(session: AgentSession): void {
    session.requestComplete();
    this.#audience.follow(session);
    this.#await(session);
  }

  leave(session: AgentSession): void {
    this.#audience.leave(session);
    this.#untold.delete(session);
  }

  /** Its agent has taken what was queued. */
  unblocked(session: AgentSession): void {
    session.unblock();
    this.#await(session);
  }

  /** Notes what an applied entry changed, for those whom it concerns. */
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
