import {
  blockingPreStart,
  isProxyNode,
  isUpdateUnfinished,
  proxySettingsOf,
  sidecarTargetOf,
  type Node,
  type Service,
} from '@skep/model';
import { effectiveUpdateConfig } from '@skep/model/defaults';
import { sleepAfterMsOf } from '@skep/model/sleep';
import type { ReadTx } from '@skep/store';

import { replicasIn } from '../../core/tasks/replicas.ts';
import { hasSucceeded } from '../../core/tasks/restart-policy.ts';
import { isActive, isAlive, isRunningFor } from '../../core/tasks/slot.ts';
import { isRunningOneOff } from '../../placement/quota/usage.ts';
import { mayServeRequests } from '../autoscale/observe.ts';
import { hasSleepLabel, routeIdsOf, type SleepGroup } from './sleep-groups.ts';

/** The members of a group change in one Raft entry. */
const MEMBERS_MAX = 100;
/** A node that has been down for this long is assumed to get no requests. */
const DOWN_NODE_MS = 900_000;
/** A node sends a report within this time after it has connected. */
const FIRST_REPORT_MS = 5000;
/** The deployment of a service gets its result at the end of the monitor period. */
const RESULT_MS = 2000;

/** What proxies have reported to this leader. The times are monotonic. */
export interface ProxyActivity {
  /** The time of the latest report in which a route had new or open requests. */
  lastRequestMs(routeId: string): number | undefined;
  /** The requests of a node before this report are unknown. */
  firstReportMs(nodeId: string): number | undefined;
  lastReportMs(nodeId: string): number | undefined;
}

/** A lasting reason why a service with the label does not sleep. */
export interface SleepObstacle {
  readonly service: Service;
  readonly cause: 'noDomain' | 'tooLarge';
}

const proxyNodesOf = (tx: ReadTx): Node[] =>
  tx.list('node').filter((node) => isProxyNode(proxySettingsOf(tx.cluster()), node));

function servingProxiesOf(tx: ReadTx, nowMs: number): Node[] {
  const isGone = ({ status }: Node): boolean =>
    status.state === 'down' && nowMs - (status.sinceMs ?? nowMs) > DOWN_NODE_MS;
  return proxyNodesOf(tx).filter((node) => mayServeRequests(node) && !isGone(node));
}

/** Returns the time until which the requests of all proxies are known. An old report of a node that was cut off proves nothing. */
export function reportedUntilMs(tx: ReadTx, activity: ProxyActivity, nowMs: number): number {
  const isReporting = ({ status }: Node): boolean =>
    status.state === 'ready' && Math.abs(nowMs - (status.sinceMs ?? -Infinity)) >= FIRST_REPORT_MS;
  const times = servingProxiesOf(tx, nowMs).map(
    (node) => (isReporting(node) ? activity.lastReportMs(node.id) : undefined) ?? -Infinity,
  );
  return times.length === 0 ? -Infinity : Math.min(...times);
}

/** Returns the members that would sleep: those with the label, with their targets and sidecars. */
function sleepersOf({ members }: SleepGroup): Service[] {
  const targetOf = ({ spec }: Service): string => sidecarTargetOf(spec.task) ?? spec.name;
  const labelled = new Set(members.filter(hasSleepLabel).map(targetOf));
  return members.filter((service) => labelled.has(targetOf(service)));
}

export function sleepObstacles(tx: ReadTx, group: SleepGroup): SleepObstacle[] {
  const { members } = group;
  const service = members.find(hasSleepLabel);
  if (service === undefined) {
    return [];
  }
  const causes = {
    noDomain: members.every((each) => routeIdsOf(each).length === 0),
    tooLarge: members.length > MEMBERS_MAX,
  };
  return (['noDomain', 'tooLarge'] as const)
    .filter((cause) => causes[cause])
    .map((cause) => ({ service, cause }));
}

/** Whether a job, a one-off task or a starting service of the stack may need the members. */
function isInUse(tx: ReadTx, { members, others }: SleepGroup): boolean {
  const isRunningJob = ({ id, jobIteration }: Service): boolean =>
    jobIteration !== undefined && tx.tasksByService(id).some((task) => isActive(task) && isAlive(task));
  return (
    others.some((service) => service.waitingFor !== undefined || isRunningJob(service)) ||
    [...members, ...others].some(({ id }) => tx.oneOffTasksOf(id).some(isRunningOneOff))
  );
}

/** A service that is unhealthy or changing stays awake, so that sleep hides no failure. */
function isSettled(tx: ReadTx, service: Service, nowMs: number): boolean {
  const { spec, lastGood, stagedUpdate, waitingFor, handover, stopped } = service;
  const monitorMs = effectiveUpdateConfig(spec.update).monitorNs / 1e6 + RESULT_MS;
  const tasks = tx.tasksByService(service.id);
  const done = tasks.filter((task) =>
    isActive(task) ? isRunningFor(task, monitorMs, nowMs) : hasSucceeded(service, task),
  );
  return (
    (lastGood ?? stagedUpdate ?? waitingFor ?? stopped ?? blockingPreStart(service)) === undefined &&
    (handover?.incoming.length ?? 0) === 0 &&
    !isUpdateUnfinished(service) &&
    tasks.every((task) => !isActive(task) || done.includes(task)) &&
    new Set(done.map(({ slot }) => slot)).size >= replicasIn(spec)
  );
}

export interface SleepInput {
  readonly tx: ReadTx;
  readonly group: SleepGroup;
  readonly activity: ProxyActivity;
  /** Since when this leader has seen the group in its current state, asleep or awake. */
  readonly sinceMs: number;
  /** See {@link reportedUntilMs}. */
  readonly reportedUntilMs: () => number;
  readonly nowMs: number;
}

export type SleepDecision =
  | { readonly type: 'sleep'; readonly services: readonly Service[]; readonly idleMs: number }
  | { readonly type: 'wake' }
  /** The idle time starts again. */
  | { readonly type: 'busy' };

/** Whether the reports of all proxies cover the idle time. */
function isIdleFor(idleMs: number, quietSinceMs: number, input: SleepInput): boolean {
  const { tx, activity, nowMs } = input;
  const startMs = input.reportedUntilMs() - idleMs;
  return (
    quietSinceMs <= startMs &&
    servingProxiesOf(tx, nowMs).every(({ id }) => (activity.firstReportMs(id) ?? Infinity) <= startMs)
  );
}

export function decideSleep(input: SleepInput): SleepDecision | undefined {
  const { tx, group, activity, sinceMs, nowMs } = input;
  const { members } = group;
  const requestMs = Math.max(
    ...members.flatMap(routeIdsOf).map((id) => activity.lastRequestMs(id) ?? -Infinity),
  );
  const services = sleepersOf(group);
  const asleep = members.filter(({ sleeping }) => sleeping !== undefined);
  if (asleep.length > 0) {
    const isComplete = asleep.length === services.length && services.every((each) => asleep.includes(each));
    return !isComplete || requestMs > sinceMs || isInUse(tx, group) ? { type: 'wake' } : undefined;
  }
  if (isInUse(tx, group)) {
    return { type: 'busy' };
  }
  const idleMs = Math.max(...members.map(({ spec }) => sleepAfterMsOf(spec) ?? 0));
  // Only the proxy of a sleeping service holds a request, so each domain must belong to one.
  const routed = members.filter((service) => routeIdsOf(service).length > 0);
  const canWake = routed.length > 0 && routed.every((service) => services.includes(service));
  const isIdle = canWake && isIdleFor(idleMs, Math.max(sinceMs, requestMs), input);
  return isIdle && members.length <= MEMBERS_MAX && services.every((service) => isSettled(tx, service, nowMs))
    ? { type: 'sleep', services, idleMs }
    : undefined;
}
