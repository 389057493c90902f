import { isDeepEqual } from '@skep/kernel';
import { endingOf, type Node, type Service, type Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { defaultHostnameOf } from './task-hostnames.ts';
import { EVERYWHERE, isAssigned, isLive, reachOf } from './wire-objects.ts';

/** A node that is told of changes, with the networks it takes part in by what it was told last. */
export interface Listening {
  readonly nodeId: string;
  readonly networkIds: ReadonlySet<string>;
}

type TasksOfServices = Pick<ReadTx, 'tasksByService'>;

interface Placed {
  readonly nodeId?: string | undefined;
}

/**
 * Who has to hear of a change, so that a change costs as many nodes as it concerns and not as many as there are. Whoever
 * is left out here would find nothing new in it.
 */
export class Audience<L extends Listening> {
  readonly #byNode = new Map<string, L>();
  readonly #byNetwork = new Map<string, Set<L>>();
  readonly #networkIdsOf = new Map<L, ReadonlySet<string>>();

  /** Takes a listener in, or follows it to other networks. */
  follow(listener: L): void {
    const former = this.#networkIdsOf.get(listener);
    const { nodeId, networkIds } = listener;
    if (former === networkIds) {
      return;
    }
    this.#byNode.set(nodeId, listener);
    this.#networkIdsOf.set(listener, networkIds);
    former?.forEach((id) => {
      if (!networkIds.has(id)) {
        this.#leaveNetwork(id, listener);
      }
    });
    networkIds.forEach((id) => {
      const members = this.#byNetwork.get(id) ?? new Set();
      this.#byNetwork.set(id, members.add(listener));
    });
  }

  leave(listener: L): void {
    if (this.#byNode.get(listener.nodeId) === listener) {
      this.#byNode.delete(listener.nodeId);
    }
    this.#networkIdsOf.get(listener)?.forEach((id) => {
      this.#leaveNetwork(id, listener);
    });
    this.#networkIdsOf.delete(listener);
  }

  #leaveNetwork(id: string, listener: L): void {
    const members = this.#byNetwork.get(id);
    members?.delete(listener);
    if (members?.size === 0) {
      this.#byNetwork.delete(id);
    }
  }

  /** Those whom a change concerns; `networkIds` are those that its task or container is on now, or was. */
  of(tx: TasksOfServices, event: StoreEvent, networkIds: Iterable<string>): Iterable<L> {
    switch (event.kind) {
      case 'task':
        return isNews(event.old, event.new) ? this.#around(event, networkIds) : [];
      case 'attachment':
        return this.#around(event, networkIds);
      case 'service':
        return this.#ofService(tx, event);
      case 'node':
        return isSeenAlike(event.old, event.new) ? [] : this.#byNode.values();
      default:
        return this.#byNode.values();
    }
  }

  /** The node of a task or container, and all others on its networks. */
  #around(
    { old: before, new: after }: { readonly old?: Placed; readonly new?: Placed },
    networkIds: Iterable<string>,
  ): Set<L> {
    const concerned = new Set<L>();
    for (const nodeId of [before?.nodeId, after?.nodeId]) {
      this.#addNode(concerned, nodeId);
    }
    this.#addNetworks(concerned, networkIds);
    return concerned;
  }

  /** A service is known where its networks are, its ports everywhere, and how it ends to the nodes of its tasks. */
  #ofService(
    tx: TasksOfServices,
    { id, old: before, new: after }: { readonly id: string; readonly old?: Service; readonly new?: Service },
  ): Iterable<L> {
    const reach = [before, after].flatMap((service) => (service === undefined ? [] : reachOf(service)));
    if (reach.includes(EVERYWHERE)) {
      return this.#byNode.values();
    }
    const concerned = new Set<L>();
    this.#addNetworks(concerned, reach);
    const [was, is] = [before, after].map((service) => service && endingOf(service.spec.task.container));
    if (!isDeepEqual(was, is)) {
      tx.tasksByService(id).forEach(({ nodeId }) => {
        this.#addNode(concerned, nodeId);
      });
    }
    return concerned;
  }

  #addNode(concerned: Set<L>, nodeId: string | undefined): void {
    const listener = nodeId === undefined ? undefined : this.#byNode.get(nodeId);
    if (listener !== undefined) {
      concerned.add(listener);
    }
  }

  #addNetworks(concerned: Set<L>, networkIds: Iterable<string>): void {
    for (const id of networkIds) {
      this.#byNetwork.get(id)?.forEach((listener) => concerned.add(listener));
    }
  }
}

/** Whether a node is the same to others: all come back at once to a new leader, each to its next session. */
function isSeenAlike(before: Node | undefined, after: Node | undefined): boolean {
  return (
    before !== undefined &&
    after !== undefined &&
    before.status.addr === after.status.addr &&
    before.dataPathAddr === after.dataPathAddr &&
    before.description?.hostname === after.description?.hostname &&
    (before.status.state === 'ready') === (after.status.state === 'ready')
  );
}

/** Whether a node can have something to hear of a task's change: most changes are what the nodes themselves report. */
function isNews(before: Task | undefined, after: Task | undefined): boolean {
  return (
    before === undefined ||
    after === undefined ||
    before.desiredState !== after.desiredState ||
    before.nodeId !== after.nodeId ||
    before.specVersion !== after.specVersion ||
    before.startAfterMs !== after.startAfterMs ||
    before.networks !== after.networks ||
    isAssigned(before) !== isAssigned(after) ||
    isLive(before) !== isLive(after) ||
    (after.networks.length > 0 && isEndpointChanged(before, after))
  );
}

function isEndpointChanged(before: Task, after: Task): boolean {
  return isServing(before) !== isServing(after) || defaultHostnameOf(before) !== defaultHostnameOf(after);
}

const isServing = (task: Task): boolean => task.status.state === 'running';
