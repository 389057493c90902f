import {
  conditionOf,
  isProxyNode,
  isServingTask,
  proxySettingsOf,
  routeIdOf,
  routesOf,
  supports,
  type AutoscaleMetric,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { replicasIn } from '../tasks/autoscale-policy.ts';
import { isActive } from '../tasks/slot.ts';

/** A task's usage is set aside for this long after it has become ready, because a start is often expensive. */
const WARM_UP_MS = 20_000;
/** A report is stale when the next one is a full interval late. */
const STALE_INTERVALS = 2;
/** A new task has a CPU rate after two reports. */
const FIRST_RATE_INTERVALS = 3;

/** The time of a node's latest report by the leader's clock, and the interval that it covers. */
export interface ReportTime {
  readonly atMs: number;
  readonly everyMs: number;
}

/** The leader's latest reports. Undefined means unknown. */
export interface AutoscaleSamples {
  node(nodeId: string): ReportTime | undefined;
  task(nodeId: string, taskId: string, metric: 'cpu' | 'memory'): number | undefined;
  /** The requests per second of some routes on one node's proxy. */
  requests(nodeId: string, routeIds: readonly string[]): (ReportTime & { readonly rate: number }) | undefined;
}

/** The usage of one metric by a service. */
export interface Observation {
  /** The sum of all usable samples. It is a lower bound unless `isComplete`. */
  readonly total: number;
  /** The average per task. Absent without a usable sample. */
  readonly average: number | undefined;
  readonly isComplete: boolean;
  /** The nodes whose samples are overdue. A task that is starting has no sample either, but it is not overdue. */
  readonly silentNodeIds: readonly string[];
}

export interface ObserveContext {
  readonly tx: ReadTx;
  readonly samples: AutoscaleSamples;
  readonly nowMs: number;
  /** The time since the replica count changed. Earlier samples describe another distribution of the load. */
  readonly unchangedForMs: number;
}

/** The tasks that make up the replicas of a service. */
export interface Replicas {
  readonly serving: readonly Task[];
  /** The number of tasks for which no node is available. They use nothing. */
  readonly pending: number;
  /** Whether each replica is either serving or pending. */
  readonly isSettled: boolean;
}

export function replicasOf(tx: ReadTx, service: Service): Replicas {
  const active = tx.tasksByService(service.id).filter(isActive);
  // The replacement of a task that serves is not a missing replica.
  const served = new Set(active.filter(isServingTask).map(({ slot }) => slot));
  const tasks = active.filter((task) => isServingTask(task) || !served.has(task.slot));
  const serving = tasks.filter(isServingTask);
  const pending = tasks.filter(({ status }) => status.state === 'pending').length;
  const count = replicasIn(service.spec);
  return { serving, pending, isSettled: tasks.length === count && serving.length + pending === count };
}

export function observe(
  context: ObserveContext,
  service: Service,
  replicas: Replicas,
  metric: AutoscaleMetric,
): Observation {
  return metric === 'requests'
    ? observeRequests(context, service, replicas)
    : observeTasks(context, replicas, metric);
}

/** A report from the future means that the clock was set back, so its age is unknown. */
function isFresh({ atMs, everyMs }: ReportTime, nowMs: number): boolean {
  return atMs <= nowMs && nowMs - atMs <= STALE_INTERVALS * everyMs;
}

function observeTasks(context: ObserveContext, replicas: Replicas, metric: 'cpu' | 'memory'): Observation {
  const silent = new Set<string>();
  let [total, measured] = [0, 0];
  for (const task of replicas.serving) {
    const sample = sampleOf(context, task, metric);
    if (typeof sample === 'number') {
      total += sample;
      measured += 1;
    } else if (sample === 'overdue') {
      silent.add(task.nodeId ?? '');
    }
  }
  return {
    total,
    average: measured === 0 ? undefined : total / measured,
    isComplete: replicas.isSettled && measured > 0 && measured === replicas.serving.length,
    silentNodeIds: [...silent],
  };
}

function sampleOf(
  { samples, nowMs, unchangedForMs }: ObserveContext,
  { id, nodeId = '', startedAtMs = 0 }: Task,
  metric: 'cpu' | 'memory',
): number | 'early' | 'overdue' {
  const report = samples.node(nodeId);
  if (report === undefined || !isFresh(report, nowMs)) {
    return 'overdue';
  }
  // The start time may come from an earlier leader whose clock was ahead.
  const runningMs = Math.abs(nowMs - startedAtMs);
  if (runningMs < WARM_UP_MS || nowMs - report.atMs + report.everyMs > unchangedForMs) {
    return 'early';
  }
  const isNew = Math.min(runningMs, unchangedForMs) < FIRST_RATE_INTERVALS * report.everyMs;
  return samples.task(nodeId, id, metric) ?? (isNew ? 'early' : 'overdue');
}

function observeRequests(context: ObserveContext, service: Service, replicas: Replicas): Observation {
  const { tx, samples, nowMs } = context;
  const routeIds = routesOf(service.spec).map(({ name }) => routeIdOf(service.id, name));
  const settings = proxySettingsOf(tx.cluster());
  const silentNodeIds: string[] = [];
  let [total, measured] = [0, 0];
  for (const node of tx.list('node')) {
    if (!isProxyNode(settings, node) || !supports(node, 'ingressProxy')) {
      continue;
    }
    const report = samples.requests(node.id, routeIds);
    if (report !== undefined && isFresh(report, nowMs)) {
      total += report.rate;
      measured += 1;
    } else if (mayServeRequests(node)) {
      silentNodeIds.push(node.id);
    }
  }
  const isMeasured = measured > 0 && replicas.serving.length > 0;
  return {
    total: isMeasured ? total : 0,
    average: isMeasured ? total / replicas.serving.length : undefined,
    isComplete: isMeasured && replicas.isSettled && silentNodeIds.length === 0,
    silentNodeIds,
  };
}

/** A node that is down may only be cut off from the managers. Draining it confirms that it is out of service. */
function mayServeRequests(node: Node): boolean {
  return node.status.state === 'ready'
    ? ['proxyMissing', 'proxyPortInUse'].every((kind) => conditionOf(node, kind) === undefined)
    : node.spec.availability !== 'drain';
}
