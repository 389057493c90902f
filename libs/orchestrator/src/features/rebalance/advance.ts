import { defined } from '@skep/kernel';
import { hasExited, type Service, type Task } from '@skep/model';
import { constraintsOf } from '@skep/model/constraint';
import { effectiveStopGraceNs, effectiveUpdateConfig } from '@skep/model/defaults';
import type { RebalanceRun, RebalanceState, TaskMove } from '@skep/model/rebalance';
import type { ReadTx } from '@skep/store';

import { handoverDeadlineMs } from '../../core/slots/handover.ts';
import { STOP_WAIT_EXTRA_MS } from '../../core/slots/slot-step.ts';
import { unfitCauseOf } from '../../core/tasks/node-fitness.ts';
import { isActive, isAlive, isNodeReachable } from '../../core/tasks/slot.ts';
import { FILTERS } from '../../placement/scheduler/filters.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { isStable, recentStarts } from './automatic.ts';
import { moveDemandOf } from './layout.ts';
import { isServing, serviceStayReason, stopsFirst, taskStayReason } from './movable.ts';

export const isInFlight = ({ state }: TaskMove): boolean => state === 'starting' || state === 'stopping';

/**
 * Returns the moves of a run after one step. An unchanged move keeps its identity. A move that becomes `starting` has no
 * new task yet; see `applyMoves`.
 */
export function advanceMoves(
  tx: ReadTx,
  state: RebalanceState,
  run: RebalanceRun,
  nowMs: number,
): TaskMove[] {
  const observed = run.moves.map((move) => observeMove(tx, move, nowMs));
  const failed = new Set(
    observed.filter((move) => move.state === 'failed').map(({ serviceId }) => serviceId),
  );
  const inFlight = observed.filter(isInFlight).length;
  const hourly = run.isAutomatic ? state.settings.maxPerHour - recentStarts(state, nowMs).length : Infinity;
  const capacity = Math.min(state.settings.maxConcurrent - inFlight, hourly);
  const moving = new Set(observed.filter(isInFlight).map(({ serviceId }) => serviceId));
  let started = 0;
  let nodes: NodeSet | undefined;
  const moves = observed.map((move): TaskMove => {
    if (move.state !== 'pending' || started >= capacity) {
      return move;
    }
    // A stop-first service lacks a replica during each move.
    const service = tx.get('service', move.serviceId);
    if (service !== undefined && moving.has(service.id) && stopsFirst(service)) {
      return move;
    }
    const reason = failed.has(move.serviceId) ? 'earlierFailure' : stayReason(tx, move);
    if (reason !== undefined) {
      return { ...move, state: 'skipped', reason };
    }
    const node = tx.get('node', move.toNodeId);
    nodes ??= targetNodes(tx, observed);
    if (
      node === undefined ||
      (run.isAutomatic && !isStable(node, state, nowMs)) ||
      !reserve(tx, nodes, move)
    ) {
      return move;
    }
    started += 1;
    moving.add(move.serviceId);
    return { ...move, state: 'starting' };
  });
  // A move may need the capacity that another one frees, so it is only skipped when none is left in flight.
  const reason = hourly > 0 ? 'targetUnavailable' : 'budget';
  return inFlight + started > 0
    ? moves
    : moves.map((move) => (move.state === 'pending' ? { ...move, state: 'skipped', reason } : move));
}

function stayReason(tx: ReadTx, { serviceId, taskId }: TaskMove): string | undefined {
  const [service, task] = [tx.get('service', serviceId), tx.get('task', taskId)];
  return service === undefined || task === undefined
    ? 'notRunning'
    : (serviceStayReason(tx, service) ?? taskStayReason(tx, task));
}

/** Returns the scheduler's view, with the reservations of only those nodes that still receive tasks. */
function targetNodes(tx: ReadTx, moves: readonly TaskMove[]): NodeSet {
  const nodes = new NodeSet();
  nodes.syncCluster(tx.cluster());
  tx.list('node').forEach((node) => nodes.syncNode(node.id, node));
  for (const nodeId of new Set(
    moves.filter(({ state }) => state === 'pending').map((move) => move.toNodeId),
  )) {
    tx.tasksByNode(nodeId).forEach((task) => nodes.syncTask(task.id, task));
  }
  moves
    .filter((move) => isUnassigned(tx.get('task', move.newTaskId ?? '')))
    .forEach((move) => reserve(tx, nodes, move));
  return nodes;
}

const isUnassigned = (task: Task | undefined): boolean =>
  task?.status.state === 'new' || task?.status.state === 'pending';

/** Reserves the resources of a move on its target. Returns false if the task does not fit there. */
function reserve(tx: ReadTx, nodes: NodeSet, { serviceId, taskId, toNodeId }: TaskMove): boolean {
  const [service, info] = [tx.get('service', serviceId), nodes.get(toNodeId)];
  if (service === undefined || info === undefined) {
    return false;
  }
  const demand = moveDemandOf(tx, nodes, service);
  const fits = FILTERS.every((filter) => !filter.appliesTo(demand) || filter.fits(demand, info));
  if (fits) {
    nodes.place(`${taskId}/new`, info, demand);
  }
  return fits;
}

function observeMove(tx: ReadTx, move: TaskMove, nowMs: number): TaskMove {
  if (move.state === 'starting') {
    return observeStart(tx, move, nowMs);
  }
  return move.state === 'stopping' ? observeStop(tx, move, nowMs) : move;
}

const monitorMsOf = ({ spec }: Service): number => effectiveUpdateConfig(spec.update).monitorNs / 1e6;

function observeStop(tx: ReadTx, move: TaskMove, nowMs: number): TaskMove {
  const old = tx.get('task', move.taskId);
  const isStopping =
    old !== undefined &&
    isAlive(old) &&
    isNodeReachable(tx.get('node', move.fromNodeId)) &&
    nowMs < old.updatedAtMs + effectiveStopGraceNs(old.spec.container) / 1e6 + STOP_WAIT_EXTRA_MS;
  return isStopping ? move : observeTakeover(tx, move, old, nowMs);
}

/** With stop-first, the new task starts after the old one has stopped, and has yet to pass its monitor period. */
function observeTakeover(tx: ReadTx, move: TaskMove, old: Task | undefined, nowMs: number): TaskMove {
  const [service, task] = [tx.get('service', move.serviceId), tx.get('task', move.newTaskId ?? '')];
  if (service === undefined || task === undefined) {
    return { ...move, state: 'skipped', reason: 'replaced' };
  }
  if ((task.endedAtMs ?? nowMs) - (task.startedAtMs ?? Infinity) >= monitorMsOf(service)) {
    return { ...move, state: 'completed' };
  }
  if (hasExited(task)) {
    return defined({ ...move, state: 'failed', reason: 'taskFailed', error: task.status.err?.slice(0, 300) });
  }
  if (!isActive(task)) {
    return { ...move, state: 'skipped', reason: 'replaced' };
  }
  const deadlineMs = handoverDeadlineMs({ ...task, createdAtMs: old?.updatedAtMs ?? task.createdAtMs });
  return !isServing(task) && nowMs >= deadlineMs ? { ...move, state: 'failed', reason: 'timeout' } : move;
}

/** The reconciler decides whether the new task takes over. A move only withdraws it. */
function observeStart(tx: ReadTx, move: TaskMove, nowMs: number): TaskMove {
  const [service, task] = [tx.get('service', move.serviceId), tx.get('task', move.newTaskId ?? '')];
  if (service === undefined || task === undefined) {
    return { ...move, state: 'skipped', reason: 'replaced' };
  }
  if (task.isChallenger !== true) {
    return observeStop(tx, { ...move, state: 'stopping' }, nowMs);
  }
  const failure = failureOf(tx, move, task, nowMs);
  if (failure !== undefined) {
    return defined({ ...move, state: 'failed', reason: failure, error: task.status.err?.slice(0, 300) });
  }
  // If the old task has stopped serving, the new one may be all that the slot has.
  const isNeeded = isActive(task) && !isServing(tx.get('task', move.taskId));
  const reason = serviceStayReason(tx, service) ?? (isActive(task) ? undefined : 'replaced');
  return reason === undefined || isNeeded ? move : { ...move, state: 'skipped', reason };
}

function failureOf(tx: ReadTx, move: TaskMove, task: Task, nowMs: number): string | undefined {
  const node = tx.get('node', task.nodeId ?? '');
  const { err, container } = task.status;
  if (hasExited(task) || container?.health === 'unhealthy') {
    return 'taskFailed';
  }
  if (
    !isNodeReachable(node) ||
    unfitCauseOf(node, constraintsOf(task.spec.placement)) !== undefined ||
    (isUnassigned(task) && err !== undefined) ||
    task.nodeId !== move.toNodeId
  ) {
    return 'targetUnavailable';
  }
  return isActive(task) && !isServing(task) && nowMs >= handoverDeadlineMs(task) ? 'timeout' : undefined;
}
