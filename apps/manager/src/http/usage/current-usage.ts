import { CONTAINER_USE_NAMES, type NodeUsage, type ServiceUsage, type TaskUsage } from '@skep/contract';
import type { UsageView } from '@skep/controlplane';
import { hostUsage } from '@skep/controlplane/usage-history';
import { defined } from '@skep/kernel';
import type { Node, Service, Task } from '@skep/model';
import { completeState, type ReadTx } from '@skep/store';

import { nodeName, taskName } from '../../core/lookup.ts';

const NANO = 1e9;

/** Returns the current usage of a node and its number of running tasks. */
export function usageOfNode(tx: ReadTx, usage: UsageView, node: Node): NodeUsage {
  const measured = usage.node(node.id);
  const running = completeState(tx).tasksByNode(node.id).filter(isRunning);
  return defined({
    id: node.id,
    name: nodeName(node),
    state: node.status.state,
    tasks: running.length,
    memoryReservedBytes: running.reduce(
      (sum, { spec }) => sum + (spec.resources?.reservations?.memoryBytes ?? 0),
      0,
    ),
    memoryTotalBytes: node.description?.resources.memoryBytes ?? 0,
    usage: measured === undefined ? undefined : hostUsage(measured),
  });
}

/** Returns the current usage and the limits of a task. */
export function usageOfTask(tx: ReadTx, usage: UsageView, task: Task): TaskUsage {
  const node = tx.get('node', task.nodeId ?? '');
  const capacity = node?.description?.resources;
  const { nanoCpus = 0, memoryBytes = 0 } = task.spec.resources?.limits ?? {};
  return defined({
    id: task.id,
    name: taskName(task),
    serviceId: task.serviceId,
    serviceName: task.serviceName,
    nodeId: task.nodeId ?? '',
    nodeName: node === undefined ? (task.nodeId ?? '') : nodeName(node),
    cpuLimit: capacity === undefined ? undefined : (nanoCpus || capacity.nanoCpus) / NANO,
    memoryLimitBytes: memoryBytes || capacity?.memoryBytes,
    usage: measuredUsage(usage, task),
  });
}

function measuredUsage(usage: UsageView, task: Task): TaskUsage['usage'] {
  const measured = usage.task(task.nodeId ?? '', task.id);
  if (measured === undefined) {
    return undefined;
  }
  const { figures, perSecond } = measured;
  return defined({
    atMs: measured.atMs,
    intervalMs: measured.everyMs,
    cpusUsed: perSecond.cpuSecondsTotal,
    memoryUsedBytes: figures.memoryBytes,
    receivedBytesPerSecond: perSecond.receivedBytesTotal,
    sentBytesPerSecond: perSecond.sentBytesTotal,
    readBytesPerSecond: perSecond.readBytesTotal,
    writtenBytesPerSecond: perSecond.writtenBytesTotal,
    pids: figures.pids,
    cpuSecondsTotal: figures.cpuSecondsTotal,
    receivedBytesTotal: figures.receivedBytesTotal,
    sentBytesTotal: figures.sentBytesTotal,
    readBytesTotal: figures.readBytesTotal,
    writtenBytesTotal: figures.writtenBytesTotal,
    oomKillsTotal: figures.oomKillsTotal,
  });
}

/** Returns the total usage of the running tasks of a service that have reported. */
export function usageOfService(tx: ReadTx, usage: UsageView, service: Service): ServiceUsage {
  const running = tx.tasksByService(service.id).filter(isRunning);
  const reports = running.map((task) => measuredUsage(usage, task)).filter((report) => report !== undefined);
  const sums = CONTAINER_USE_NAMES.map((name) => {
    const values = reports.map((report) => report[name]).filter((value) => value !== undefined);
    return [name, values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0)] as const;
  });
  return defined({
    id: service.id,
    name: service.spec.name,
    tasks: running.length,
    tasksMeasured: reports.length,
    usage:
      reports.length === 0
        ? undefined
        : defined({
            // The sum is as old as its oldest part.
            atMs: Math.min(...reports.map(({ atMs }) => atMs)),
            intervalMs: Math.max(...reports.map(({ intervalMs }) => intervalMs)),
            ...Object.fromEntries(sums),
          }),
  });
}

/** One-off tasks are left out: they would share the name and the series of a replica. */
export function isRunning({ status, oneOff }: Task): boolean {
  return oneOff === undefined && status.state === 'running';
}
