import type { Plan } from '@skep/contract';
import { defined } from '@skep/kernel';
import { isPluginDriver, type ServiceSpec } from '@skep/model';

import { difference, risk, type Finding, type Risk } from './findings.ts';
import { hostnameOf } from './nodes.ts';
import { constraintsFor, matchingNodes, type Nodes, type PlacedService } from './placement.ts';

/*
 * The managers' plan of a deploy runs the scheduler. It would miss the node labels and volumes that have not moved yet,
 * and the other stacks. So all services are planned as one stack that is never deployed, with constraints in their place.
 */

export const PREVIEW_STACK = 'skep-migrate-preview';

/** Tasks of one service that the scheduler must place. */
export interface Demand {
  /** The name of the service, and the node if the tasks are bound to one. */
  readonly subject: string;
  /** Has only what the scheduler reads. */
  readonly spec: ServiceSpec;
  /** How many of them Docker has placed. */
  readonly taskCount: number;
}

export function demandsOf({ spec, nodeIds, copies }: PlacedService, context: Nodes): Demand[] {
  const { nodes, networks } = context.target;
  const matching = matchingNodes(spec, context);
  const { container, resources, placement, logDriver } = spec.task;
  const demand = (
    subject: string,
    mode: ServiceSpec['mode'],
    taskCount: number,
    constraints: string[],
  ): Demand => ({
    subject,
    taskCount,
    spec: {
      name: spec.name,
      mode,
      endpoint: { ports: (spec.endpoint?.ports ?? []).filter(({ publishMode }) => publishMode === 'host') },
      task: defined({
        resources,
        logDriver,
        placement: { ...placement, constraints },
        networks: spec.task.networks
          ?.filter(({ target }) => networks.some((network) => network.spec.name === target))
          .map(({ target }) => ({ target })),
        container: defined({
          image: container.image,
          mounts: container.mounts?.filter(({ volume }) => isPluginDriver(volume?.driver?.name)),
        }),
      }),
    },
  });
  if (spec.mode.type === 'replicated' && copies.length > 0) {
    return matching
      .map((node) => ({ node, replicas: nodeIds.filter((id) => id === node.id).length }))
      .filter(({ replicas }) => replicas > 0)
      .map(({ node, replicas }) =>
        demand(`${spec.name} on ${hostnameOf(node)}`, { type: 'replicated', replicas }, replicas, [
          `node.id == ${node.id}`,
        ]),
      );
  }
  const others = nodes.filter((node) => !matching.some(({ id }) => id === node.id));
  // Without a node, the service has a blocker already.
  return matching.length === 0
    ? []
    : [demand(spec.name, spec.mode, nodeIds.length, constraintsFor(matching, others))];
}

const previewName = (index: number): string => `${PREVIEW_STACK}_${String(index).padStart(4, '0')}`;

export const previewSpecs = (demands: readonly Demand[]): ServiceSpec[] =>
  demands.map(({ spec }, index) => ({ ...spec, name: previewName(index) }));

/** Returns the findings of each demand. Pending tasks block only if Skep would run fewer tasks than Docker. */
export function checkDemands(
  demands: readonly Demand[],
  { actions, blockers }: Pick<Plan, 'actions' | 'blockers'>,
  allowed: readonly Risk[],
): Map<Demand, Finding[]> {
  const check = ({ subject, taskCount }: Demand, index: number): Finding[] => {
    const action = actions.find(({ kind, name }) => kind === 'service' && name === previewName(index));
    if (action === undefined) {
      return [difference(`the capacity of Skep's nodes was not checked: ${blockers[0]?.message ?? ''}`)];
    }
    const { waiting, tasksStarted } = action;
    if (waiting === undefined) {
      return [];
    }
    const tasks = `${String(waiting.tasks)} ${waiting.tasks === 1 ? 'task' : 'tasks'}`;
    const problem = `${tasks} of ${subject} would stay pending: ${waiting.reason}`;
    return tasksStarted >= taskCount
      ? [difference(problem)]
      : [risk('pending-tasks', problem, 'add or free a Skep node, change the service in Docker', allowed)];
  };
  return new Map(demands.map((demand, index) => [demand, check(demand, index)]));
}
