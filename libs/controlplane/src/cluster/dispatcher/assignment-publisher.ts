import type { Clock, Timers } from '@skep/kernel';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { AssignmentFeeds, type AssignmentFeed } from './assignments/assignment-feed.ts';
import type { ChangedObject } from './assignments/assignment-view.ts';
import { ChangeCache } from './assignments/change-cache.ts';
import { isDeferrable } from './assignments/deferrable-changes.ts';
import { NetworkIndex, assignmentView, indexEvent } from './assignments/network-index.ts';
import { SubscriberIndex } from './assignments/subscriber-index.ts';
import { retargetedTasks } from './assignments/task-traffic.ts';
import { ROUTED, reachOf, networkIdsOf } from './assignments/wire-objects.ts';
import { FlushScheduler } from './flush-scheduler.ts';
import type { AgentSession } from './session/agent-session.ts';

/** The tasks that one step of a rebuild adds to the indexes. */
export const INDEX_STEP = 1000;

interface Ports extends ReadsState {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Sends state changes to the affected nodes as assignments. */
export class AssignmentPublisher {
  readonly #ports: Ports;
  readonly #indexes = {
    members: new NetworkIndex(),
    services: new NetworkIndex(),
    encryptedNodeIds: new Set<string>(),
  };
  readonly #subscribers = new SubscriberIndex<AgentSession>();
  readonly #shared = new ChangeCache();
  readonly #feeds = new AssignmentFeeds();
  readonly #scheduler: FlushScheduler<AgentSession>;
  #unindexedIds: string[] = [];

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#scheduler = new FlushScheduler({
      ...ports,
      flush: (sessions) => this.#flush(sessions),
      roundEnded: () => this.#shared.clear(),
    });
  }

  /** Starts to rebuild the indexes, after an election or a snapshot restore. The next flushes complete them. */
  rebuild(): void {
    const { members, services, encryptedNodeIds } = this.#indexes;
    members.clear();
    services.clear();
    encryptedNodeIds.clear();
    this.#feeds.clear();
    this.#ports.view((tx) => {
      tx.list('service').forEach((service) => services.set(service.id, reachOf(service)));
      tx.list('node').forEach(({ id, hasEncryptedLinks }) => hasEncryptedLinks && encryptedNodeIds.add(id));
      this.#unindexedIds = [...tx.list('task'), ...tx.list('attachment')].map(({ id }) => id);
      this.#indexMembers(tx);
    });
  }

  sendComplete(session: AgentSession): void {
    session.requestComplete();
    this.#subscribers.upsert(session);
    this.#scheduler.schedule(session);
  }

  remove(session: AgentSession): void {
    this.#subscribers.remove(session);
    this.#scheduler.remove(session);
  }

  /** Called when the send buffer of a session has drained. */
  unblocked(session: AgentSession): void {
    session.unblock();
    this.#scheduler.schedule(session);
  }

  /** Queues the changes of an applied entry for the affected sessions. */
  applied(tx: ReadTx, events: readonly StoreEvent[]): void {
    const hadRoutes = this.#hasRoutes();
    const indexed = events.flatMap((event) => {
      const changed = indexEvent(this.#indexes, event);
      return changed === undefined ? [] : [{ event, changed }];
    });
    const [urgent, deferrable]: [ChangedObject[], ChangedObject[]] = [[], []];
    for (const { event, changed } of indexed) {
      const networkIds = [...(changed.formerNetworkIds ?? []), ...this.#indexes.members.networksOf(event.id)];
      const changes = [changed, ...retargetedTasks(tx, event)];
      const isUrgent = !isDeferrable(tx, event);
      const ownerId = event.kind === 'task' ? event.old?.nodeId : undefined;
      for (const session of this.#subscribers.affectedBy(tx, event, networkIds)) {
        this.#enqueue(session, changes, isUrgent || session.nodeId === ownerId);
      }
      changes.forEach((change) => (isUrgent ? urgent : deferrable).push(change));
    }
    const view = assignmentView(tx, this.#indexes, new ChangeCache());
    const urgentFeeds = this.#feeds.apply(view, urgent);
    const changedFeeds = [...urgentFeeds, ...this.#feeds.apply(view, deferrable)];
    // The first domain starts the proxies, and the last one stops them.
    const isProxyToggled = this.#hasRoutes() !== hadRoutes;
    for (const session of changedFeeds.length > 0 || isProxyToggled ? this.#subscribers.all() : []) {
      const isRead = (feed: AssignmentFeed): boolean => feed === session.feed;
      if (isProxyToggled || changedFeeds.some(isRead)) {
        this.#enqueue(session, [], isProxyToggled || urgentFeeds.some(isRead));
      }
    }
  }

  stop(): void {
    this.#scheduler.stop();
    this.#feeds.clear();
  }

  /** Does one short step of a rebuild. Returns true if the indexes are complete. */
  #indexMembers(tx: ReadTx): boolean {
    for (const id of this.#unindexedIds.splice(0, INDEX_STEP)) {
      const member = tx.get('task', id) ?? tx.get('attachment', id);
      this.#indexes.members.set(id, member === undefined ? [] : networkIdsOf(member));
    }
    return this.#unindexedIds.length === 0;
  }

  #hasRoutes(): boolean {
    const [serviceId] = this.#indexes.services.idsOn(ROUTED);
    return serviceId !== undefined;
  }

  #enqueue(session: AgentSession, changes: readonly ChangedObject[], isUrgent: boolean): void {
    changes.forEach((change) => session.enqueue(change));
    if (isUrgent) {
      this.#scheduler.schedule(session);
    } else {
      this.#scheduler.defer(session);
    }
  }

  #flush(sessions: Iterable<AgentSession>): void {
    this.#ports.view((tx) => {
      const view = assignmentView(tx, this.#indexes, this.#shared);
      for (const session of sessions) {
        if (!this.#indexMembers(tx) || !session.flush(view, this.#feeds)) {
          this.#scheduler.schedule(session);
        }
        this.#subscribers.upsert(session);
      }
    });
  }
}
