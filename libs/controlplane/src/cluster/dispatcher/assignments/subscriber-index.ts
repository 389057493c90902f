import { isDeepEqual } from '@skep/kernel';
import { logSettingsOf, stopSettingsOf, type Cluster, type Node, type Service, type Task } from '@skep/model';
import { isAwaitingPort } from '@skep/model/port-readiness';
import { stepGroupOf } from '@skep/orchestrator';
import type { ReadTx, StoreEvent } from '@skep/store';

import { portSettingsOf } from './port-settings.ts';
import { egressOf } from './task-egress.ts';
import { defaultHostnameOf } from './task-hostnames.ts';
import { EVERYWHERE, RESTRICTED, ROUTED, isAssigned, isLive, networkIdsOf, reachOf } from './wire-objects.ts';
import { keyRotationOf, wireGuardLabelOf } from './wireguard-assignments.ts';

/** A node that receives changes, with its networks as of the last assignments sent. */
export interface Subscriber {
  readonly nodeId: string;
  readonly networkIds: ReadonlySet<string>;
}

type TasksOfServices = Pick<ReadTx, 'tasksByService' | 'oneOffTasksOf' | 'ingressNetwork'>;

/** Returns the tasks of a service, with its one-off tasks and its `pre_start` steps. */
function allTasksOf(tx: TasksOfServices, id: string, service: Service | undefined): Task[] {
  const steps = tx.tasksByService(stepGroupOf(service?.spec.name ?? ''));
  return [...tx.tasksByService(id), ...tx.oneOffTasksOf(id), ...steps];
}

interface Placed {
  readonly nodeId?: string | undefined;
}

/**
 * Finds the nodes whose own assignments a change affects, so that its cost does not grow with the size of the cluster. A node that is
 * omitted would compute an empty diff.
 */
export class SubscriberIndex<L extends Subscriber> {
  readonly #byNode = new Map<string, L>();
  readonly #byNetwork = new Map<string, Set<L>>();
  readonly #networkIdsOf = new Map<L, ReadonlySet<string>>();

  /** Adds a subscriber, or updates its networks. */
  upsert(subscriber: L): void {
    const former = this.#networkIdsOf.get(subscriber);
    const { nodeId, networkIds } = subscriber;
    if (former === networkIds) {
      return;
    }
    this.#byNode.set(nodeId, subscriber);
    this.#networkIdsOf.set(subscriber, networkIds);
    former?.forEach((id) => {
      if (!networkIds.has(id)) {
        this.#leaveNetwork(id, subscriber);
      }
    });
    networkIds.forEach((id) => {
      const members = this.#byNetwork.get(id) ?? new Set();
      this.#byNetwork.set(id, members.add(subscriber));
    });
  }

  remove(subscriber: L): void {
    if (this.#byNode.get(subscriber.nodeId) === subscriber) {
      this.#byNode.delete(subscriber.nodeId);
    }
    this.#networkIdsOf.get(subscriber)?.forEach((id) => {
      this.#leaveNetwork(id, subscriber);
    });
    this.#networkIdsOf.delete(subscriber);
  }

  #leaveNetwork(id: string, subscriber: L): void {
    const members = this.#byNetwork.get(id);
    members?.delete(subscriber);
    if (members?.size === 0) {
      this.#byNetwork.delete(id);
    }
  }

  all(): Iterable<L> {
    return this.#byNode.values();
  }

  /** Returns the affected subscribers. `networkIds` are the current and former networks of the task or container. */
  affectedBy(tx: TasksOfServices, event: StoreEvent, networkIds: Iterable<string>): Iterable<L> {
    switch (event.kind) {
      case 'task':
        return affectsAssignments(event.old, event.new) ? this.#ofMember(tx, event, networkIds) : [];
      case 'attachment':
        return this.#ofMember(tx, event, networkIds);
      case 'network':
        return [event.old, event.new].some((network) => network?.spec.ingress)
          ? this.#byNode.values()
          : (this.#byNetwork.get(event.id) ?? []);
      case 'service':
        return this.#ofService(tx, event);
      case 'node':
        return hasSameTunnel(event.old, event.new) ? this.#ofNodeSpec(event) : this.#byNode.values();
      case 'cluster':
        return hasSameSettings(event.old, event.new) ? [] : this.#byNode.values();
      case 'certificate':
      case 'project':
        return [];
      default:
        return this.#byNode.values();
    }
  }

  /** A node's labels decide whether it runs the proxy, and its availability whether that is draining. */
  #ofNodeSpec({
    id,
    old: before,
    new: after,
  }: {
    readonly id: string;
    readonly old?: Node;
    readonly new?: Node;
  }): Set<L> {
    const affected = new Set<L>();
    if (!isDeepEqual(before?.spec, after?.spec)) {
      this.#addNode(affected, id);
    }
    return affected;
  }

  /** Returns the node of a task or container, and all nodes on its networks. */
  #ofMember(
    tx: TasksOfServices,
    { old: before, new: after }: { readonly old?: Placed; readonly new?: Placed },
    networkIds: Iterable<string>,
  ): Set<L> {
    const affected = new Set<L>();
    for (const nodeId of [before?.nodeId, after?.nodeId]) {
      this.#addNode(affected, nodeId);
    }
    this.#addNetworks(tx, affected, networkIds);
    return affected;
  }

  /**
   * A service affects the nodes on its networks. Its ingress ports affect all nodes, and its domains, policy, host ports,
   * egress limits, stop settings and digests the nodes of its tasks.
   */
  #ofService(
    tx: TasksOfServices,
    { id, old: before, new: after }: { readonly id: string; readonly old?: Service; readonly new?: Service },
  ): Iterable<L> {
    const reach = [before, after].flatMap((service) => (service === undefined ? [] : reachOf(service)));
    if (reach.includes(EVERYWHERE)) {
      return this.#byNode.values();
    }
    const affected = new Set<L>();
    this.#addNetworks(tx, affected, reach);
    const hasHostPorts = [before, after].some((service) => service?.spec.endpoint?.ports !== undefined);
    const [was, is] = [before, after].map(
      (service) => service && stopSettingsOf(service.spec.task.container),
    );
    if (!isDeepEqual(egressOf(before), egressOf(after))) {
      allTasksOf(tx, id, after ?? before).forEach(({ nodeId }) => this.#addNode(affected, nodeId));
    }
    if (reach.includes(ROUTED) || reach.includes(RESTRICTED)) {
      for (const task of tx.tasksByService(id).filter(isAssigned)) {
        this.#addNode(affected, task.nodeId);
        this.#addNetworks(
          tx,
          affected,
          isLive(task) ? networkIdsOf(task).filter((each) => !reach.includes(each)) : [],
        );
      }
    } else if (
      hasHostPorts ||
      !isDeepEqual(was, is) ||
      !isDeepEqual(before?.imageDigests, after?.imageDigests)
    ) {
      tx.tasksByService(id).forEach(({ nodeId }) => {
        this.#addNode(affected, nodeId);
      });
    }
    return affected;
  }

  #addNode(affected: Set<L>, nodeId: string | undefined): void {
    const subscriber = nodeId === undefined ? undefined : this.#byNode.get(nodeId);
    if (subscriber !== undefined) {
      affected.add(subscriber);
    }
  }

  /** Skips the ingress network, whose endpoints the other nodes get from their feed. */
  #addNetworks(tx: TasksOfServices, affected: Set<L>, networkIds: Iterable<string>): void {
    const ingressId = tx.ingressNetwork()?.id;
    for (const id of networkIds) {
      if (id !== ingressId) {
        this.#byNetwork.get(id)?.forEach((subscriber) => affected.add(subscriber));
      }
    }
  }
}

function hasSameTunnel(before: Node | undefined, after: Node | undefined): boolean {
  return (
    wireGuardLabelOf(before) === wireGuardLabelOf(after) &&
    before?.hasEncryptedLinks === after?.hasEncryptedLinks
  );
}

/** Whether the cluster settings that nodes receive are unchanged. */
function hasSameSettings(before: Cluster | undefined, after: Cluster | undefined): boolean {
  const settingsOf = (cluster: Cluster | undefined): unknown[] => [
    cluster?.proxy,
    cluster?.floatingIp,
    cluster?.portReadiness,
    cluster?.acmeThumbprint,
    cluster?.ca.consoleProxyKey,
    portSettingsOf(cluster),
    keyRotationOf(cluster),
    logSettingsOf(cluster),
  ];
  return isDeepEqual(settingsOf(before), settingsOf(after));
}

const ASSIGNED_FIELDS = [
  'desiredState',
  'nodeId',
  'specVersion',
  'startAfterMs',
  'networks',
  'awaitedSidecars',
  'lostAtMs',
  'proof',
] as const;

/** Whether a task change can alter any assignment. Most changes are status reports, which cannot. */
function affectsAssignments(before: Task | undefined, after: Task | undefined): boolean {
  return (
    before === undefined ||
    after === undefined ||
    ASSIGNED_FIELDS.some((field) => before[field] !== after[field]) ||
    before.lostAtMs !== undefined ||
    isAssigned(before) !== isAssigned(after) ||
    isLive(before) !== isLive(after) ||
    // A one-off task may wait for a digest, and changes of its service do not reach it.
    (after.oneOff !== undefined && after.status.state === 'preparing') ||
    (after.networks.length > 0 && isEndpointChanged(before, after))
  );
}

function isEndpointChanged(before: Task, after: Task): boolean {
  return (
    isServing(before) !== isServing(after) ||
    before.status.readiness !== after.status.readiness ||
    isAwaitingPort(before) !== isAwaitingPort(after) ||
    !isDeepEqual(before.status.ports, after.status.ports) ||
    defaultHostnameOf(before) !== defaultHostnameOf(after)
  );
}

const isServing = (task: Task): boolean => task.status.state === 'running';
