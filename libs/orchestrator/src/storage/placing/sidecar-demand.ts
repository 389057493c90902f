import {
  isRunSkipped,
  serviceOfTask,
  compareTaskStates,
  sidecarTargetOf,
  type Task,
  type TaskReason,
  type Service,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { sidecarTasksOf, targetTaskOf, canJoin } from '../../core/tasks/sidecars.ts';
import { byNewest, isActive } from '../../core/tasks/slot.ts';
import { demandOf, type Demand, type SidecarLack } from '../../placement/scheduler/demand.ts';
import type { Explanation } from '../../placement/scheduler/explain.ts';
import { FILTERS } from '../../placement/scheduler/filters.ts';
import type { NodeInfo } from '../../placement/scheduler/node-info.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { locationsOf, volumeRejection } from './volume-fit.ts';

/** Whether every sidecar has created its task for `target`. A pass creates a limited number of tasks. */
export function hasAllSidecarTasks(tx: ReadTx, target: Task): boolean {
  const tasks = sidecarTasksOf(tx, target);
  return tx
    .sidecarsOf(target.serviceName)
    .filter((sidecar) => sidecar.stopped === undefined && !isRunSkipped(sidecar) && canJoin(sidecar, target))
    .every(({ id }) => tasks.some(({ serviceId }) => serviceId === id));
}

/** Returns the newest active task of each sidecar of `target`. */
export function currentSidecarTasks(tx: ReadTx, target: Task): Task[] {
  const active = sidecarTasksOf(tx, target).filter(isActive).sort(byNewest);
  return [...Map.groupBy(active, ({ serviceId }) => serviceId).values()].flatMap(([newest]) => newest ?? []);
}

type SidecarTask = Pick<Task, 'serviceId' | 'spec' | 'specVersion' | 'slot' | 'nodeId'>;

/** Adds the requirement that the node can also run the given sidecar tasks. Their reservations add up. */
export function withSidecars(index: VolumeIndex, demand: Demand, sidecars: readonly SidecarTask[]): Demand {
  const checks: ((info: NodeInfo) => SidecarLack | undefined)[] = [];
  let total = demand;
  for (const task of sidecars) {
    const stored = index.tx.get('service', task.serviceId);
    if (stored === undefined) {
      continue;
    }
    const service = serviceOfTask(stored, task);
    const summed = withReservationsOf(total, demandOf(index.tx, service, task));
    const filters = FILTERS.filter((filter) => filter.appliesTo(summed));
    const locations = locationsOf(index, service, task);
    total = summed;
    checks.push((info) => {
      const reason: TaskReason | undefined =
        locations.flatMap((location) => volumeRejection(location, info.id) ?? [])[0] ??
        filters.find((filter) => !filter.fits(summed, info))?.reason(summed, [info], 1);
      return reason && { sidecar: service.spec.name, reason };
    });
  }
  return checks.length === 0
    ? demand
    : { ...demand, sidecarLack: (info) => checks.flatMap((check) => check(info) ?? [])[0] };
}

function withReservationsOf(other: Demand, demand: Demand): Demand {
  const all = [...other.generic, ...demand.generic];
  const countOf = (kind: string): number =>
    all.reduce(
      (sum, each) => sum + (each.kind === kind && typeof each.value === 'number' ? each.value : 0),
      0,
    );
  return {
    ...demand,
    nanoCpus: other.nanoCpus + demand.nanoCpus,
    memoryBytes: other.memoryBytes + demand.memoryBytes,
    generic: [...new Set(all.map(({ kind }) => kind))].map((kind) => ({ kind, value: countOf(kind) })),
  };
}

/** Returns why a sidecar task must stay unassigned: its target has no node, or that node lacks its data. */
export function sidecarWaitOf(index: VolumeIndex, service: Service, task: Task): Explanation | undefined {
  const target = targetTaskOf(index.tx, task);
  const locations = locationsOf(index, service, task);
  const wait = locations.find((location) => location.wait !== undefined)?.wait;
  if (target?.nodeId === undefined || compareTaskStates(target.status.state, 'assigned') < 0) {
    const name = sidecarTargetOf(task.spec) ?? '';
    return (
      wait ?? {
        text: `waiting for a node for ${name}`,
        reason: { code: 'sched.target', params: { target: name } },
        counts: {},
      }
    );
  }
  const { nodeId } = target;
  const [reason] = locations.flatMap((location) => volumeRejection(location, nodeId) ?? []);
  const cause = `volume ${reason?.params?.['volume'] ?? ''} is on another node`;
  return wait ?? (reason && { text: `no suitable node (${cause})`, causes: [cause], reason, counts: {} });
}

/** Returns the reason of a sidecar task that its target's node has rejected. The usual remedies assume a choice of nodes. */
export function pinnedReasonOf(tx: ReadTx, task: Task, { causes = [] }: Explanation): TaskReason | undefined {
  const target = targetTaskOf(tx, task);
  if (target?.nodeId === undefined || causes.length === 0) {
    return undefined;
  }
  const [node, cause] = [nodeTitle(tx, target.nodeId), causes.join(', ')];
  return { code: 'sched.colocation', params: { target: target.serviceName, node, cause } };
}
