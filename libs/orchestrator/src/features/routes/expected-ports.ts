import {
  isServingTask,
  serviceOfTask,
  slotOrNodeOf,
  type PortConfig,
  type Service,
  type Task,
} from '@skep/model';
import { hasImplicitPort, routesOf, standardPortOf } from '@skep/model/route-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { portTargetOf, trafficSpecOf, type TrafficSpec } from './task-targets.ts';

export const tcpPortsOf = ({ endpoint }: TrafficSpec): PortConfig[] =>
  (endpoint?.ports ?? []).filter(({ protocol }) => protocol === 'tcp');

/** A task that never became ready passes on what was expected of it, so a crash loop does not erase that. */
const knownPortsOf = ({ startedAtMs, status, expectedPorts }: Task): readonly number[] | undefined =>
  startedAtMs === undefined ? expectedPorts : status.ports?.listening;

function predecessorIn(tasks: readonly Task[]): Task | undefined {
  const known = tasks.filter((task) => knownPortsOf(task) !== undefined);
  return known.find(isServingTask) ?? known.sort((a, b) => b.createdAtMs - a.createdAtMs)[0];
}

/**
 * Returns `Task.expectedPorts` for a new task. Many services publish ports on which nothing ever listens, so only those count
 * that worked before in the task's slot, or else in the first slot or on any node of a global service.
 */
function expectedPortsOf(tx: ReadTx, service: Service, task: Task): number[] | undefined {
  const { spec } = serviceOfTask(service, task);
  const published = tcpPortsOf(spec);
  const standard = routesOf(spec).filter((route) => hasImplicitPort(spec, route));
  if (tx.cluster()?.portReadiness !== true || published.length + standard.length === 0) {
    return undefined;
  }
  const before =
    predecessorIn(tx.tasksBySlot(service.id, slotOrNodeOf(task))) ??
    predecessorIn(tx.tasksBySlot(service.id, Math.min(task.slot, 1)));
  if (before === undefined) {
    return undefined;
  }
  const known = new Set(knownPortsOf(before));
  const earlier = trafficSpecOf(service, before);
  const worked = published.filter((port) => known.has(portTargetOf(port, earlier, before).port));
  return [
    ...new Set([
      ...worked.map(({ targetPort }) => targetPort),
      ...standard.map(({ protocol }) => standardPortOf(protocol)).filter((port) => known.has(port)),
    ]),
  ];
}

/** Stores the ports on which a new task should listen. */
export function recordExpectedPorts(tx: WriteTx, service: Service, task: Task): void {
  const expectedPorts = expectedPortsOf(tx, service, task);
  if (expectedPorts !== undefined) {
    tx.patch('task', task.id, { expectedPorts });
  }
}
