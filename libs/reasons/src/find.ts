import { nodeName, type NodeFacts, type NodeLookup, type ServiceFacts, type TaskFacts } from './facts.ts';
import { isLegacyPlainExit } from './legacy-status.ts';
import { faultTolerance } from './managers.ts';
import type { Finding } from './say.ts';
import {
  isAwaitingHealthCheck,
  isWaitingForLostVolume,
  isWaitingForTransfer,
  type CrashLoop,
  type ServiceSummary,
} from './service-state.ts';
import type { Params } from './texts.ts';
import { isWanted, loopAround, nodeState, taskState } from './view-state.ts';

/** `node.labels.disk==ssd`, as the label that a node lacks. Others, and names that a shell would read, are left out. */
const LABEL_WANTED = /^node\.labels\.([\w./-]+)\s*==\s*([\w./:-]+)$/;

/** Why a task is as it is: the reason that was reported, with what is known of the task itself. */
export function taskFinding(task: TaskFacts, nodeOf: NodeLookup): Finding {
  const { reason, state, err, message, atMs } = task.status;
  const own = task.nodeId === undefined ? undefined : nodeOf(task.nodeId);
  const isWaiting = state === 'new' || state === 'pending';
  const sinceMs = isWaiting ? task.createdAtMs : atMs;
  const about = { self: task.serviceName, ref: task.image };
  if (own !== undefined && taskState(task, own).label === 'task.unknown') {
    return { code: 'task.lost', params: { ...about, node: nodeName(own) }, sinceMs: own.status.sinceMs };
  }
  if (isAwaitingHealthCheck(task)) {
    return { code: 'task.checking', params: about, sinceMs };
  }
  if (reason !== undefined) {
    // Managers name a node by its id where they have no name at hand.
    const named = reason.params?.['node'];
    const node = named === undefined ? own : nodeOf(named);
    const params = { ...about, ...derived(task), ...reason.params, ...quotedCommand(reason.params) };
    return {
      code: reason.code,
      params: { ...params, node: node === undefined ? named : nodeName(node) },
      sinceMs,
    };
  }
  const params: Params = { ...about, ...derived(task), raw: err === undefined || err === '' ? message : err };
  const code = isWaiting ? 'task.pending' : state === 'complete' ? 'run.done' : endOf(params, err);
  return { code, params, sinceMs };
}

/** A program name with spaces is a whole command line. The quotes show that, and let the API mask it. */
function quotedCommand({ cmd = '' }: Params = {}): Params {
  return /\s/.test(cmd) ? { cmd: `\`${cmd}\`` } : {};
}

function endOf({ code }: Params, err = ''): string {
  return code !== undefined && isLegacyPlainExit(err) ? 'run.exit' : 'engine.unknown';
}

/** What the status says beside its reason, and what a command needs of the reason. */
function derived({ status: { container, err, reason } }: TaskFacts): Params {
  const [, key, value] = LABEL_WANTED.exec(reason?.params?.['constraint'] ?? '') ?? [];
  return {
    code: container?.exitCode === undefined ? undefined : String(container.exitCode),
    raw: err,
    label: key === undefined || value === undefined ? undefined : `${key}=${value}`,
  };
}

/** How often a place ended, since when, and with what code. */
export function loopFinding(loop: Omit<CrashLoop, 'places'>, self: string): Finding {
  const code = loop.exitCode === undefined ? undefined : String(loop.exitCode);
  return { code: 'run.loop', params: { self, count: String(loop.count), code }, sinceMs: loop.sinceMs };
}

/** What is wrong with a task: it failed, waits, is lost, or its place is in a crash loop. Undefined when it is well. */
export function taskTrouble(task: TaskFacts, nodeOf: NodeLookup, nowMs: number): Finding | undefined {
  const loop = loopAround(task, nowMs);
  if (loop !== undefined) {
    return loopFinding(loop, task.serviceName);
  }
  const { family } = taskState(task, task.nodeId === undefined ? undefined : nodeOf(task.nodeId));
  const isWaiting =
    family === 'wait' || (family === 'go' && task.status.reason !== undefined) || isAwaitingHealthCheck(task);
  return family === 'bad' || (isWaiting && isWanted(task)) ? taskFinding(task, nodeOf) : undefined;
}

/** Reasons that a loop's own sentence says already. */
const SAID_BY_LOOP: ReadonlySet<string> = new Set(['run.exit', 'run.crashloop', 'run.done']);

/** Why a task is as it is, for lists: an attempt that is well itself stands there for the loop of its place. */
export function taskCause(task: TaskFacts, nodeOf: NodeLookup, nowMs: number): Finding {
  const loop = loopAround(task, nowMs);
  const own = taskFinding(task, nodeOf);
  const isPlain = task.status.reason === undefined || SAID_BY_LOOP.has(own.code);
  return loop === undefined || !isPlain || own.code === 'task.lost'
    ? own
    : loopFinding(loop, task.serviceName);
}

/** What keeps a service from being well: its crash loop, and what ended the last attempt. */
export function causeFinding(
  { culprit, loop }: Pick<ServiceSummary, 'culprit' | 'loop'>,
  nodeOf: NodeLookup,
): Finding | undefined {
  if (culprit === undefined) {
    return undefined;
  }
  const last = taskFinding(culprit, nodeOf);
  if (loop === undefined || isWaitingForLostVolume(culprit)) {
    return last;
  }
  const isSaid = SAID_BY_LOOP.has(last.code) || culprit.status.reason === undefined;
  return { ...loopFinding(loop, culprit.serviceName), cause: isSaid ? undefined : last };
}

/** What a service waits for, and why waiting is futile if it is. */
export function dependencyFinding({
  spec,
  waitingFor,
  updateStatus,
  updatedAtMs,
}: Pick<ServiceFacts, 'spec' | 'waitingFor' | 'updateStatus' | 'updatedAtMs'>): Finding | undefined {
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

/** Names the program of the health check. Its arguments may contain a password, and alerts leave the cluster. */
function withHealthCheck(finding: Finding | undefined, { spec }: ServiceFacts): Finding | undefined {
  if (finding?.code !== 'task.checking') {
    return finding;
  }
  const [, command = ''] = spec.task.container.healthcheck?.test ?? [];
  return { ...finding, params: { ...finding.params, check: /^[\w./-]+(?=\s|$)/.exec(command)?.[0] } };
}

/** What is wrong with a service; undefined when it is well, or on its way without trouble. */
export function serviceTrouble(
  service: ServiceFacts,
  summary: ServiceSummary,
  nodeOf: NodeLookup,
): Finding | undefined {
  const { family, label, params } = summary.state;
  if (label === 'service.waiting' || label === 'service.blocked') {
    return dependencyFinding(service);
  }
  const culprit = summary.culprit ?? summary.checking;
  const cause = withHealthCheck(causeFinding({ culprit, loop: summary.loop }, nodeOf), service);
  const isIll = family === 'bad' || family === 'warn';
  if (!isIll && (family === 'ok' || family === 'off' || cause === undefined)) {
    return undefined;
  }
  if (!isIll && (isWaitingForTransfer(culprit) || isAwaitingHealthCheck(culprit))) {
    return cause;
  }
  return {
    code: label,
    params: {
      self: service.spec.name,
      ...texts(params),
    },
    sinceMs: cause?.sinceMs ?? lastChangeMs(service),
    cause,
  };
}

function lastChangeMs({ updateStatus, updatedAtMs }: ServiceFacts): number {
  return updateStatus?.completedAtMs ?? updateStatus?.startedAtMs ?? updatedAtMs;
}

function texts(params: Readonly<Record<string, string | number>> = {}): Params {
  return Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)]));
}

/** States of a node that are no reason of its tasks, or another one. */
const NODE_CODES: Readonly<Record<string, string>> = {
  'node.drain': 'node.drained',
  'node.pause': 'node.paused',
};

/** One finding per condition of a node. The conditions of a node that is down are outdated, so it has none. */
export function conditionFindings(node: NodeFacts): Finding[] {
  const { state, conditions = [] } = node.status;
  const name = nodeName(node);
  return (state === 'ready' ? conditions : []).map(({ kind, params, sinceMs }) => ({
    ...conditionFinding(kind, name, params),
    sinceMs,
  }));
}

/** The reason for a condition of a node. `raw` is shown for a kind that this version does not know. */
export function conditionFinding(kind: string, node: string, params: Params = {}): Finding {
  return { code: `node.${kind}`, params: { ...params, self: node, node, raw: kind } };
}

/** What is wrong with a node, and with the managers without it. `nodes` are all of the cluster. */
export function nodeTrouble(node: NodeFacts, nodes: readonly NodeFacts[]): Finding | undefined {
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
  const [condition] = conditionFindings(node);
  if (condition !== undefined) {
    return condition;
  }
  const { family, label } = nodeState(node);
  return family === 'ok'
    ? undefined
    : { code: NODE_CODES[label] ?? label, params: { self: name, node: name }, sinceMs };
}

/** The cluster without its majority. The managers' own view of each other may be older than that. */
export function quorumFinding(nodes: readonly NodeFacts[]): Finding {
  const { managers, reachable } = faultTolerance(nodes);
  const isCounted = reachable <= managers / 2;
  return {
    code: 'cluster.quorum',
    params: isCounted ? { managers: String(managers), reachable: String(reachable) } : {},
  };
}
