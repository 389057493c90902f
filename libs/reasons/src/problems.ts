import type { FailoverSettings } from '@skep/model';

import type { Reason } from './explain.ts';
import { nodeName, type NodeFacts, type NodeLookup, type ServiceFacts, type TaskFacts } from './facts.ts';
import { isWaitingForPredecessor, livenessReason, unreachableTaskCode } from './failover.ts';
import { faultTolerance } from './managers.ts';
import { preStartState } from './pre-start.ts';
import { recordedCause, rolloutNotes } from './rollout-reasons.ts';
import { isAboutRollout } from './rollout-state.ts';
import {
  isAwaitingHealthCheck,
  isWaitingForLostVolume,
  isWaitingOnNode,
  isWaitingForTransfer,
  type ServiceSummary,
} from './service-state.ts';
import { isRejected, isUnallocated, type CrashLoop } from './slot-health.ts';
import type { Params } from './texts.ts';
import { isActive, activeCrashLoop, nodeState, taskState } from './view-state.ts';

/** Extracts the label from a constraint such as `node.labels.disk==ssd`. It does not match shell metacharacters. */
const LABEL_CONSTRAINT = /^node\.labels\.([\w./-]+)\s*==\s*([\w./:-]+)$/;

/** Explains a task's state from its reported reason and status. */
export function taskReason(task: TaskFacts, nodeOf: NodeLookup): Reason {
  const { reason, state, err, message, atMs } = task.status;
  const assignedNode = task.nodeId === undefined ? undefined : nodeOf(task.nodeId);
  const isWaiting = state === 'new' || state === 'pending';
  const sinceMs = isWaiting ? task.createdAtMs : atMs;
  const common = { self: task.serviceName, ref: task.image };
  if (assignedNode !== undefined && taskState(task, assignedNode).label === 'task.unknown') {
    return {
      code: unreachableTaskCode(task, assignedNode),
      params: { ...common, node: nodeName(assignedNode) },
      sinceMs: assignedNode.status.sinceMs,
    };
  }
  if (isAwaitingHealthCheck(task)) {
    return { code: 'task.checking', params: common, sinceMs };
  }
  if (reason !== undefined) {
    // Managers report a node's ID when they do not have its name.
    const named = reason.params?.['node'];
    const node = named === undefined ? assignedNode : nodeOf(named);
    const params = { ...common, ...derivedParams(task), ...reason.params, ...quotedCommand(reason.params) };
    return {
      code: reason.code,
      params: { ...params, node: node === undefined ? named : nodeName(node) },
      sinceMs,
      ...replacedExit(task),
    };
  }
  const params: Params = {
    ...common,
    ...derivedParams(task),
    raw: err === undefined || err === '' ? message : err,
  };
  const code = isWaiting ? 'task.pending' : state === 'complete' ? 'run.done' : exitReasonOf(params, err);
  return { code, params, sinceMs };
}

/** `run.maxattempts` replaces the reason of the exit, so the exit code becomes its cause. */
function replacedExit({ serviceName, status }: TaskFacts): Pick<Reason, 'cause'> {
  return status.reason?.code === 'run.maxattempts'
    ? { cause: exitReason(serviceName, status.container?.exitCode) }
    : {};
}

function exitReason(self: string, exitCode = 0): Reason | undefined {
  return exitCode === 0 ? undefined : { code: 'run.exit', params: { self, code: String(exitCode) } };
}

/** A program name with spaces is an entire command line. The quotes show that, and let the API mask it. */
function quotedCommand({ cmd = '' }: Params = {}): Params {
  return /\s/.test(cmd) ? { cmd: `\`${cmd}\`` } : {};
}

function exitReasonOf({ code }: Params, err = ''): string {
  return code !== undefined && err === '' ? 'run.exit' : 'engine.unknown';
}

/** Returns the parameters that are derived from the status: exit code, raw error and missing label. */
function derivedParams({ status: { container, err, reason } }: TaskFacts): Params {
  const [, key, value] = LABEL_CONSTRAINT.exec(reason?.params?.['constraint'] ?? '') ?? [];
  return {
    code: container?.exitCode === undefined ? undefined : String(container.exitCode),
    raw: err,
    label: key === undefined || value === undefined ? undefined : `${key}=${value}`,
  };
}

/** Describes a crash loop: its exit count, start time and last exit code. */
export function loopReason(loop: Omit<CrashLoop, 'places'>, self: string): Reason {
  const code = loop.exitCode === undefined ? undefined : String(loop.exitCode);
  return { code: 'run.loop', params: { self, count: String(loop.count), code }, sinceMs: loop.sinceMs };
}

/** Returns a task's problem (failed, waiting, lost or in a crash loop), or undefined if it is healthy. */
export function taskProblem(task: TaskFacts, nodeOf: NodeLookup, nowMs: number): Reason | undefined {
  const loop = activeCrashLoop(task, nowMs);
  if (loop !== undefined) {
    return loopReason(loop, task.serviceName);
  }
  const { family } = taskState(task, task.nodeId === undefined ? undefined : nodeOf(task.nodeId));
  const isWaiting =
    family === 'wait' || (family === 'go' && task.status.reason !== undefined) || isAwaitingHealthCheck(task);
  return family === 'bad' || family === 'warn' || (isWaiting && isActive(task))
    ? taskReason(task, nodeOf)
    : undefined;
}

/** Reasons that the crash loop message already covers. */
const COVERED_BY_LOOP: ReadonlySet<string> = new Set(['run.exit', 'run.crashloop', 'run.done']);

/** Explains a task in a list. A task without a specific reason reports its slot's crash loop, if there is one. */
export function taskCause(task: TaskFacts, nodeOf: NodeLookup, nowMs: number): Reason {
  const loop = activeCrashLoop(task, nowMs);
  const finding = taskReason(task, nodeOf);
  const isPlain = task.status.reason === undefined || COVERED_BY_LOOP.has(finding.code);
  const isUnknown = taskState(task, nodeOf(task.nodeId ?? '')).label === 'task.unknown';
  return loop === undefined || !isPlain || isUnknown ? finding : loopReason(loop, task.serviceName);
}

/** Returns why a service is unhealthy: its crash loop, and the reason of the last failed task. */
export function causeReason(
  { culprit, loop }: Pick<ServiceSummary, 'culprit' | 'loop'>,
  nodeOf: NodeLookup,
): Reason | undefined {
  if (culprit === undefined) {
    return undefined;
  }
  const last = taskReason(culprit, nodeOf);
  if (loop === undefined || isWaitingForLostVolume(culprit) || isWaitingForPredecessor(culprit)) {
    return last;
  }
  if (isRejected(culprit)) {
    return { ...last, sinceMs: loop.sinceMs };
  }
  const isCovered = COVERED_BY_LOOP.has(last.code) || culprit.status.reason === undefined;
  return { ...loopReason(loop, culprit.serviceName), cause: isCovered ? undefined : last };
}

/** Returns the dependency that a service waits for, and its failure, if any. */
export function dependencyReason({
  spec,
  waitingFor,
  updateStatus,
  updatedAtMs,
}: Pick<ServiceFacts, 'spec' | 'waitingFor' | 'updateStatus' | 'updatedAtMs'>): Reason | undefined {
  if (waitingFor === undefined) {
    return undefined;
  }
  const { service, failure } = waitingFor;
  const params = { self: spec.name, service };
  const sinceMs = updateStatus?.state === 'updating' ? updateStatus.startedAtMs : updatedAtMs;
  if (failure === undefined) {
    return { code: 'service.waiting', params, sinceMs };
  }
  const cause = {
    code: `service.dependency.${failure.cause}`,
    params: { ...params, service: failure.service },
  };
  return { code: 'service.blocked', params, sinceMs, cause };
}

/** Describes the `pre_start` run that a service waits for, or its failure. */
function preStartReason(service: Pick<ServiceFacts, 'spec' | 'preStart'>): Reason | undefined {
  const state = preStartState(service);
  const sinceMs = service.preStart?.endedAtMs ?? service.preStart?.startedAtMs;
  return (
    state && {
      code: state.label,
      params: { self: service.spec.name, ...stringifyParams(state.params) },
      sinceMs,
    }
  );
}

/** Names the program of the health check. Its arguments may contain a password, and alerts leave the cluster. */
function withHealthCheck(finding: Reason | undefined, { spec }: ServiceFacts): Reason | undefined {
  if (finding?.code !== 'task.checking') {
    return finding;
  }
  const [, command = ''] = spec.task.container.healthcheck?.test ?? [];
  return { ...finding, params: { ...finding.params, check: /^[\w./-]+(?=\s|$)/.exec(command)?.[0] } };
}

/** Returns a service's problem, or undefined if it is healthy or progressing normally. */
export function serviceProblem(
  service: ServiceFacts,
  summary: ServiceSummary,
  nodeOf: NodeLookup,
): Reason | undefined {
  const problem = stateProblem(service, summary, nodeOf);
  const notes = problem === undefined ? [] : rolloutNotes(service, summary, nodeOf);
  return problem === undefined || notes.length === 0 ? problem : { ...problem, notes };
}

function stateProblem(
  service: ServiceFacts,
  summary: ServiceSummary,
  nodeOf: NodeLookup,
): Reason | undefined {
  const { family, label, params } = summary.state;
  if (label === 'service.waiting' || label === 'service.blocked') {
    return dependencyReason(service);
  }
  if (label.startsWith('service.preStart')) {
    return preStartReason(service);
  }
  const culprit = summary.culprit ?? summary.checking;
  const cause = serviceCause(service, { ...summary, culprit }, nodeOf);
  const isUnhealthy = family === 'bad' || family === 'warn';
  if (!isUnhealthy && (family === 'ok' || family === 'off' || cause === undefined)) {
    return undefined;
  }
  if (
    !isUnhealthy &&
    [isWaitingForTransfer, isWaitingForPredecessor, isWaitingOnNode, isAwaitingHealthCheck].some((waits) =>
      waits(culprit),
    )
  ) {
    return cause;
  }
  return {
    code: label,
    params: {
      self: service.spec.name,
      ...stringifyParams(params),
      ...(isUnallocated(culprit) ? { unallocated: String(summary.unplaced) } : {}),
    },
    sinceMs: cause?.sinceMs ?? lastChangeMs(service),
    cause,
  };
}

function serviceCause(
  service: ServiceFacts,
  summary: ServiceSummary,
  nodeOf: NodeLookup,
): Reason | undefined {
  const { schedule, jobIteration, spec } = service;
  if (
    summary.state.label === 'service.runFailed' &&
    (schedule?.failure?.number !== jobIteration || summary.culprit === undefined)
  ) {
    // The summary does not have the tasks of the failed run.
    const { tasks = [] } = schedule?.runs.find(({ number }) => number === schedule.failure?.number) ?? {};
    return exitReason(spec.name, tasks.find(({ state }) => state === 'failed')?.exitCode);
  }
  const recorded = isAboutRollout(summary.state) ? recordedCause(service, summary.culprit) : undefined;
  return recorded ?? withHealthCheck(causeReason(summary, nodeOf), service);
}

function lastChangeMs({ schedule, updateStatus, updatedAtMs }: ServiceFacts): number {
  return schedule?.failure?.atMs ?? updateStatus?.completedAtMs ?? updateStatus?.startedAtMs ?? updatedAtMs;
}

function stringifyParams(params: Readonly<Record<string, string | number>> = {}): Params {
  return Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)]));
}

/** Maps node state labels to reason codes where they differ. */
const NODE_CODES: Readonly<Record<string, string>> = {
  'node.drain': 'node.drained',
  'node.pause': 'node.paused',
};

/** One finding per condition of a node. The conditions of a node that is down are outdated, so it has none. */
export function conditionReasons(node: NodeFacts): Reason[] {
  const { state, conditions = [] } = node.status;
  const name = nodeName(node);
  return (state === 'ready' ? conditions : []).map(({ kind, params, sinceMs }) => ({
    ...conditionReason(kind, name, params),
    sinceMs,
  }));
}

/** The reason for a condition of a node. `raw` is shown for a kind that this version does not know. */
export function conditionReason(kind: string, node: string, params: Params = {}): Reason {
  return { code: `node.${kind}`, params: { ...params, self: node, node, raw: kind } };
}

/** Returns a node's problem, with the remaining fault tolerance for a manager. `nodes` must list the entire cluster. */
export function nodeProblem(
  node: NodeFacts,
  nodes: readonly NodeFacts[],
  failover?: FailoverSettings,
): Reason | undefined {
  const name = nodeName(node);
  const { sinceMs } = node.status;
  if (node.manager?.reachability === 'unreachable') {
    const { tolerance } = faultTolerance(nodes);
    return {
      code: 'manager.lost',
      params: { self: name, node: name, tolerance: tolerance === 0 ? undefined : String(tolerance) },
      sinceMs: node.status.state === 'ready' ? undefined : sinceMs,
    };
  }
  const finding = livenessReason(node, failover) ?? conditionReasons(node)[0];
  if (finding !== undefined) {
    return finding;
  }
  const { family, label } = nodeState(node);
  return family === 'ok'
    ? undefined
    : { code: NODE_CODES[label] ?? label, params: { self: name, node: name }, sinceMs };
}
