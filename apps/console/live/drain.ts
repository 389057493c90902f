import type { VolumePlacementView } from '@skep/contract';
import { isEnded, isPromotable } from '@skep/reasons';

import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

/** The impact of a drain on one service with tasks on the node. */
export interface DrainedService {
  readonly name: string;
  readonly tasks: number;
  /** The tasks of a global service stop and are not rescheduled. */
  readonly isGlobal: boolean;
  /** All desired replicas are on this node, so the service is down until one runs elsewhere. */
  readonly isDown: boolean;
  readonly constraints: readonly string[];
  /** The volumes and data directories on this node that the service is bound to. */
  readonly volumes: readonly string[];
  /** How many of the tasks have their data here. They wait, or start without it if volume failover is enabled. */
  readonly bound: number;
}

export interface DrainImpact {
  readonly services: readonly DrainedService[];
  /** Tasks that must be rescheduled. */
  readonly moving: number;
  /** Tasks of global services, which stop. */
  readonly stopping: number;
  /** Tasks that wait for this node, because their data is on it. */
  readonly waiting: number;
  /** Nodes that can accept new tasks. */
  readonly targets: number;
}

/** Predicts the impact of draining `node`. */
export function drainImpact(
  node: NodeRow,
  cluster: {
    readonly tasks: readonly TaskRow[];
    readonly services: readonly ServiceRow[];
    readonly nodes: readonly NodeRow[];
    readonly placements: readonly VolumePlacementView[];
    readonly isFailoverEnabled: boolean;
  },
): DrainImpact {
  const nodeTasks = cluster.tasks.filter(
    (task) => task.nodeId === node.id && !isEnded(task) && task.desiredState !== 'shutdown',
  );
  const counts = Map.groupBy(nodeTasks, (task) => task.serviceId);
  // A replicated volume switches over, so its tasks move like any other.
  const copies = cluster.placements.filter(
    ({ nodeId, standbys = [] }) => nodeId === node.id && !standbys.some(isPromotable),
  );
  const services = cluster.services.flatMap((service): DrainedService[] => {
    const tasks = counts.get(service.id);
    return tasks === undefined ? [] : [serviceImpact(service, tasks, copies)];
  });
  const stopping = services.reduce((sum, each) => sum + (each.isGlobal ? each.tasks : 0), 0);
  const waiting = cluster.isFailoverEnabled ? 0 : services.reduce((sum, each) => sum + each.bound, 0);
  return {
    services: services.toSorted(
      (a, b) =>
        Math.sign(b.bound) - Math.sign(a.bound) ||
        Number(b.isDown) - Number(a.isDown) ||
        (a.name < b.name ? -1 : 1),
    ),
    moving: services.reduce((sum, each) => sum + each.tasks, 0) - stopping - waiting,
    stopping,
    waiting,
    targets: cluster.nodes.filter(
      (each) => each.id !== node.id && each.status.state === 'ready' && each.spec.availability === 'active',
    ).length,
  };
}

function serviceImpact(
  service: ServiceRow,
  tasks: readonly TaskRow[],
  copies: readonly VolumePlacementView[],
): DrainedService {
  const { mode, task, name } = service.spec;
  const isGlobal = mode.type === 'global' || mode.type === 'global-job';
  const slotsOf = ({ users }: VolumePlacementView) =>
    users.filter((user) => user.service === name).map(({ slot }) => slot);
  const slots = new Set(copies.flatMap(slotsOf));
  return {
    name,
    tasks: tasks.length,
    isGlobal,
    isDown: mode.type === 'replicated' && tasks.length >= mode.replicas,
    constraints: task.placement?.constraints ?? [],
    volumes: copies.filter((copy) => slotsOf(copy).length > 0).map((copy) => copy.name),
    bound: isGlobal ? 0 : tasks.filter(({ slot }) => slots.has(slot)).length,
  };
}
