import {
  conditionOf,
  isProxyNode,
  isServingTask,
  proxySettingsOf,
  routeIdOf,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import type { AutoscaleTarget } from '@skep/model/autoscale-labels';
import { isFailingReadiness } from '@skep/model/readiness-check';
import { routesOf } from '@skep/model/route-labels';
import { liveTasksOf } from '@skep/model/staged-update';
import type { ReadTx } from '@skep/store';

import { replicasIn } from '../../core/tasks/replicas.ts';
import { byNewest, isActive } from '../../core/tasks/slot.ts';

/** A task's usage is set aside for this long after it has become ready, because a start is often expensive. */
const WARM_UP_MS = 20_000;
/** Until a task has been ready for this long, high CPU usage may still come from its start. */
const CPU_START_UP_MS = 120_000;
/** The failures that an overload causes. */
const OVERLOAD_REASONS: ReadonlySet<string | undefined> = new Set(['run.health', 'run.oom']);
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
  /** The usage of all replicas. It is an estimate unless `isComplete`. */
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
  /** Whether each replica is either serving or pending. A task that is not ready takes no share of the load. */
  readonly isSettled: boolean;
  /** The slots whose previous task failed as if overloaded, with the time for which it had served. */
  readonly overloaded: ReadonlyMap<number, number>;
}

export function replicasOf(tx: ReadTx, service: Service): Replicas {
  const all = liveTasksOf(service, tx.tasksByService(service.id));
  const active = all.filter(isActive);
  // The replacement of a task that serves is not a missing replica.
  const served = new Set(active.filter(isServingTask).map(({ slot }) => slot));
  const tasks = active.filter((task) => isServingTask(task) || !served.has(task.slot));
  const serving = tasks.filter(isServingTask);
  const pending = tasks.filter(({ status }) => status.state === 'pending').length;
  const count = replicasIn(service.spec);
  return {
    serving,
    pending,
    isSettled:
      tasks.length === count && serving.length + pending === count && !serving.some(isFailingReadiness),
    overloaded: overloadedSlots(all),
  };
}

function overloadedSlots(tasks: readonly Task[]): Map<number, number> {
  const slots = new Map<number, number>();
  for (const [slot, attempts] of Map.groupBy(tasks, (task) => task.slot)) {
    const [current, previous] = attempts.sort(byNewest);
    const isRefilled = current !== undefined && isActive(current) && current.nodeId !== undefined;
    if (
      isRefilled &&
      previous?.startedAtMs !== undefined &&
      OVERLOAD_REASONS.has(previous.status.reason?.code)
    ) {
      slots.set(slot, (previous.endedAtMs ?? Infinity) - previous.startedAtMs);
    }
  }
  return slots;
}

export function observe(
  context: ObserveContext,
  service: Service,
  replicas: Replicas,
  { metric, value }: AutoscaleTarget,
): Observation {
  return metric === 'requests'
    ? observeRequests(context, service, replicas)
    : observeTasks(context, replicas, metric, value);
}

/** A report from the future means that the clock was set back, so its age is unknown. */
function isFresh({ atMs, everyMs }: ReportTime, nowMs: number): boolean {
  return atMs <= nowMs && nowMs - atMs <= STALE_INTERVALS * everyMs;
}

function observeTasks(
  context: ObserveContext,
  replicas: Replicas,
  metric: 'cpu' | 'memory',
  target: number,
): Observation {
  const silent = new Set<string>();
  const unmeasured = new Set(replicas.overloaded.keys());
  const [steady, starting]: [number[], number[]] = [[], []];
  for (const task of replicas.serving) {
    const servedMs = replicas.overloaded.get(task.slot);
    // An overloaded task must be measured before it fails like its predecessor.
    const sample = sampleOf(context, task, metric, Math.min(WARM_UP_MS, (servedMs ?? Infinity) / 2));
    if (sample === 'early') {
      continue;
    }
    unmeasured.delete(task.slot);
    const isYoung = Math.abs(context.nowMs - (task.startedAtMs ?? 0)) < CPU_START_UP_MS;
    if (sample === 'overdue') {
      silent.add(task.nodeId ?? '');
    } else if (metric === 'cpu' && isYoung && servedMs === undefined && sample > target) {
      starting.push(sample);
    } else {
      steady.push(sample);
    }
  }
  if (steady.length === 0) {
    return { total: 0, average: undefined, isComplete: false, silentNodeIds: [...silent] };
  }
  // Real load reaches all tasks, so a starting task counts for no more than the busiest other one.
  const highest = Math.max(...steady);
  const samples = [...steady, ...starting.map((sample) => Math.min(sample, highest))];
  const sum = samples.reduce((a, b) => a + b);
  const average = sum / samples.length;
  return {
    total: sum + average * unmeasured.size,
    average,
    isComplete: replicas.isSettled && steady.length === replicas.serving.length,
    silentNodeIds: [...silent],
  };
}

function sampleOf(
  { samples, nowMs, unchangedForMs }: ObserveContext,
  { id, nodeId = '', startedAtMs = 0 }: Task,
  metric: 'cpu' | 'memory',
  warmUpMs: number,
): number | 'early' | 'overdue' {
  const report = samples.node(nodeId);
  if (report === undefined || !isFresh(report, nowMs)) {
    return 'overdue';
  }
  // The start time may come from an earlier leader whose clock was ahead.
  const runningMs = Math.abs(nowMs - startedAtMs);
  if (runningMs < warmUpMs || nowMs - report.atMs + report.everyMs > unchangedForMs) {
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
    if (!isProxyNode(settings, node)) {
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
export function mayServeRequests(node: Node): boolean {
  return node.status.state === 'ready'
    ? ['proxyMissing', 'proxyPortInUse'].every((kind) => conditionOf(node, kind) === undefined)
    : node.spec.availability !== 'drain';
}
