import type { VolumePlacementView } from '@skep/contract';
import { isEnded, isPromotable } from '@skep/reasons';

import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

/**
 * What happens to a task. That of a global service `stops`. One with data on the node `waits`, or `startsEmpty` with
 * volume failover. Any other `moves`, with the service `down` if all of its replicas are here.
 */
type DrainOutcome = 'waits' | 'startsEmpty' | 'down' | 'stops' | 'moves';

/** The impact of a drain on one service with tasks on the node. */
export interface DrainedService {
  readonly name: string;
  /** One entry per task. All counts derive from these, so that they agree. */
  readonly outcomes: readonly DrainOutcome[];
  readonly constraints: readonly string[];
  /** The volumes and data directories on this node that the service is bound to. */
  readonly volumes: readonly string[];
}

export interface DrainImpact {
  readonly services: readonly DrainedService[];
  readonly moving: number;
  readonly stopping: number;
  /** Nodes that can accept new tasks. */
  readonly targets: number;
}

/** The most severe first. */
export const DRAIN_OUTCOMES: readonly DrainOutcome[] = ['waits', 'startsEmpty', 'down', 'stops', 'moves'];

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
  const targets = cluster.nodes.filter(
    (each) => each.id !== node.id && each.status.state === 'ready' && each.spec.availability === 'active',
  ).length;
  const services = cluster.services.flatMap(({ id, spec: { mode, task, name } }): DrainedService[] => {
    const tasks = counts.get(id) ?? [];
    const slotsOf = ({ users }: VolumePlacementView) =>
      users.filter((user) => user.service === name).map(({ slot }) => slot);
    const bound = new Set(copies.flatMap(slotsOf));
    const isGlobal = mode.type === 'global' || mode.type === 'global-job';
    const move = mode.type === 'replicated' && tasks.length >= mode.replicas ? 'down' : 'moves';
    const outcomeOf = ({ slot }: TaskRow): DrainOutcome => {
      const isStuck = targets === 0 || (bound.has(slot) && !cluster.isFailoverEnabled);
      return isGlobal ? 'stops' : isStuck ? 'waits' : bound.has(slot) ? 'startsEmpty' : move;
    };
    const constraints = isGlobal ? [] : (task.placement?.constraints ?? []);
    const volumes = copies.filter((copy) => slotsOf(copy).length > 0).map((copy) => copy.name);
    return tasks.length === 0 ? [] : [{ name, outcomes: tasks.map(outcomeOf), constraints, volumes }];
  });
  const all = services.flatMap(({ outcomes }) => outcomes);
  const stopping = all.filter((outcome) => outcome === 'stops' || outcome === 'waits').length;
  const rank = ({ outcomes }: DrainedService) => DRAIN_OUTCOMES.findIndex((each) => outcomes.includes(each));
  return {
    services: services.toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1)),
    moving: all.length - stopping,
    stopping,
    targets,
  };
}
