import { SwarmError, defined } from '@skep/kernel';
import type { EventRecord, Service } from '@skep/model';
import type {
  PlannedMove,
  RebalancePlan,
  RebalanceRun,
  RebalanceSettings,
  RebalanceState,
  TaskMove,
} from '@skep/model/rebalance';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf, type ControlEnv } from '../../core/commands/env.ts';
import { requireCluster, resolveService } from '../../core/commands/resolve.ts';
import { applyTaskPlan } from '../../core/slots/apply-task-plan.ts';
import { emptyPlan, type TaskPlan } from '../../core/slots/task-plan.ts';
import { mayBeRunning } from '../../core/tasks/slot.ts';
import { advanceMoves, isInFlight } from './advance.ts';
import { rebalanceStateOf, recentStarts } from './automatic.ts';
import { isServing, stopsFirst } from './movable.ts';
import { planRebalance } from './plan.ts';

/**
 * Plans a manual rebalance of the given services, or of all.
 * @throws SwarmError `not_found`, or `failed_precondition` during a rebalance.
 */
export function previewRebalance(tx: ReadTx, services: readonly string[] = []): RebalancePlan {
  const ids = new Set(services.map((ref) => resolveService(tx, ref).id));
  assertIdle(tx);
  return planRebalance(tx, { isSelected: ({ id }) => ids.size === 0 || ids.has(id) });
}

function assertIdle(tx: ReadTx): void {
  if (rebalanceStateOf(tx).run?.state === 'running') {
    throw new SwarmError(
      'failed_precondition',
      'a rebalance is in progress; follow it with "swarm rebalance --status", or stop it with "swarm rebalance --cancel"',
    );
  }
}

type MoveRef = Pick<PlannedMove, 'taskId' | 'toNodeId'>;

export interface StartRebalance {
  readonly services?: readonly string[] | undefined;
  /** The moves that the user has confirmed. */
  readonly moves?: readonly MoveRef[] | undefined;
}

/** @throws SwarmError like {@link previewRebalance}, and `failed_precondition` if the confirmed plan is outdated. */
export function startRebalance(
  tx: WriteTx,
  input: StartRebalance,
  env: Pick<ControlEnv, 'newId'>,
): RebalanceRun {
  const { moves } = previewRebalance(tx, input.services);
  const keyOf = (list: readonly MoveRef[]): string =>
    list
      .map(({ taskId, toNodeId }) => `${taskId}/${toNodeId}`)
      .sort()
      .join();
  if (input.moves !== undefined && keyOf(input.moves) !== keyOf(moves)) {
    throw new SwarmError(
      'failed_precondition',
      'the cluster has changed since the plan was made; review the new plan',
    );
  }
  return startRun(tx, { id: env.newId(), isAutomatic: false, moves });
}

/** Stores a new run. The controller starts its moves. */
export function startRun(
  tx: WriteTx,
  { moves, ...rest }: Pick<RebalanceRun, 'id' | 'isAutomatic'> & { readonly moves: readonly PlannedMove[] },
): RebalanceRun {
  assertIdle(tx);
  const pending = moves.map((move): TaskMove => ({ ...move, state: 'pending' }));
  const run: RebalanceRun = { ...rest, state: 'running', startedAtMs: tx.nowMs, moves: pending };
  return applyMoves(tx, run, { moves: pending });
}

/** Advances the current run by one step. Changes nothing if no move can advance. */
export function advanceRebalance(tx: WriteTx, { newId }: Pick<ControlEnv, 'newId'>): void {
  const state = rebalanceStateOf(tx);
  const { run } = state;
  if (run?.state === 'running') {
    const moves = advanceMoves(tx, state, run, tx.nowMs);
    if (moves.some((move, index) => move !== run.moves[index])) {
      applyMoves(tx, run, { moves, newId });
    }
  }
}

/**
 * Cancels the current run. New tasks are removed unless their old task has already stopped serving.
 * @throws SwarmError `failed_precondition` if there is none.
 */
export function cancelRebalance(tx: WriteTx): RebalanceRun {
  const { run } = rebalanceStateOf(tx);
  if (run?.state !== 'running') {
    throw new SwarmError('failed_precondition', 'no rebalance is in progress');
  }
  const moves = run.moves.map((move): TaskMove => {
    if (move.state === 'stopping') {
      return { ...move, state: 'completed' };
    }
    return move.state === 'pending' || move.state === 'starting' ? { ...move, state: 'cancelled' } : move;
  });
  return applyMoves(tx, run, { moves, isCancelled: true });
}

type SettingsPatch = { readonly [K in keyof RebalanceSettings]?: RebalanceSettings[K] | undefined };

/** Changes the given settings. Disabling the automatic mode cancels its run. */
export function updateRebalanceSettings(tx: WriteTx, patch: SettingsPatch): RebalanceSettings {
  const state = rebalanceStateOf(tx);
  const settings: RebalanceSettings = {
    isAutomatic: patch.isAutomatic ?? state.settings.isAutomatic,
    maxConcurrent: patch.maxConcurrent ?? state.settings.maxConcurrent,
    maxPerHour: patch.maxPerHour ?? state.settings.maxPerHour,
    stableMs: patch.stableMs ?? state.settings.stableMs,
  };
  writeState(tx, { ...state, settings });
  if (!settings.isAutomatic && state.run?.isAutomatic === true && state.run.state === 'running') {
    cancelRebalance(tx);
  }
  return settings;
}

/** The version of the cluster that a client has read remains valid. */
function writeState(tx: WriteTx, rebalance: RebalanceState): void {
  const cluster = requireCluster(tx);
  tx.update('cluster', { ...cluster, changedFrom: changedFromOf(cluster), rebalance });
}

interface Transition {
  readonly moves: readonly TaskMove[];
  readonly newId?: () => string;
  readonly isCancelled?: boolean;
}

/** Writes the new states of a run's moves together with the task changes and events that they imply. */
function applyMoves(tx: WriteTx, before: RebalanceRun, transition: Transition): RebalanceRun {
  const state = rebalanceStateOf(tx);
  const startedAtMs = recentStarts(state, tx.nowMs);
  let failures = state.failures.filter(
    (each) => tx.get('service', each.serviceId)?.specVersion === each.specVersion,
  );
  const moves = transition.moves.map((move, index) => {
    const was = before.moves[index]?.state;
    if (move.state === was) {
      return move;
    }
    if (move.state === 'starting' && before.isAutomatic) {
      startedAtMs.push(tx.nowMs);
    }
    if (move.state === 'failed' || move.state === 'completed') {
      failures = withOutcome(tx, failures, move, before);
      recordMove(tx, move);
    }
    return applyMove(tx, move, transition.newId);
  });
  const isOpen = moves.some((move) => move.state === 'pending' || isInFlight(move));
  const outcome = moves.some((move) => move.state === 'failed') ? 'failed' : 'completed';
  const run: RebalanceRun = isOpen
    ? { ...before, moves }
    : {
        ...before,
        moves,
        state: transition.isCancelled === true ? 'cancelled' : outcome,
        endedAtMs: tx.nowMs,
      };
  writeState(tx, { ...state, run, startedAtMs, failures });
  return run;
}

function withOutcome(
  tx: WriteTx,
  failures: RebalanceState['failures'],
  { serviceId, state }: TaskMove,
  run: RebalanceRun,
): RebalanceState['failures'] {
  const others = failures.filter((each) => each.serviceId !== serviceId);
  const last = failures.find((each) => each.serviceId === serviceId);
  // Concurrent moves usually fail for the same reason, so a run counts once.
  const count = last === undefined ? 1 : last.count + Number(last.atMs < run.startedAtMs);
  const specVersion = tx.get('service', serviceId)?.specVersion ?? 0;
  return state === 'failed' ? [...others, { serviceId, specVersion, count, atMs: tx.nowMs }] : others;
}

function applyMove(tx: WriteTx, move: TaskMove, newId: () => string = () => ''): TaskMove {
  const service = tx.get('service', move.serviceId);
  const [created] =
    service === undefined ? [] : applyTaskPlan(tx, service, taskPlanOf(tx, service, move), newId);
  return created === undefined ? move : { ...move, newTaskId: created.id };
}

function taskPlanOf(
  tx: ReadTx,
  service: Service,
  { state, taskId, newTaskId = '', slot, toNodeId }: TaskMove,
): TaskPlan {
  const plan = emptyPlan();
  const task = tx.get('task', newTaskId);
  if (state === 'starting') {
    const desiredState = stopsFirst(service) ? 'ready' : 'running';
    plan.create.push({ slot, nodeId: toNodeId, desiredState, cause: 'move', isChallenger: true });
  } else if (task?.isChallenger === true && (isServing(tx.get('task', taskId)) || !mayBeRunning(task))) {
    plan.stop.push({ taskId: newTaskId, desiredState: 'remove' });
  }
  return plan;
}

function recordMove(tx: WriteTx, move: TaskMove): void {
  const { service, serviceId, slot, fromNode: from, toNode: to, reason = '', error = reason } = move;
  const name = `${service}.${String(slot)}`;
  const isFailed = move.state === 'failed';
  tx.record(
    defined<EventRecord>({
      type: 'event',
      atMs: tx.nowMs,
      action: isFailed ? 'task.move-failed' : 'task.moved',
      severity: isFailed ? 'warning' : 'info',
      target: { kind: 'service', id: serviceId, name: service },
      message: isFailed
        ? `failed to move ${name} from ${from} to ${to}: ${error}`
        : `moved ${name} from ${from} to ${to}`,
      attributes: { service, slot: String(slot), from, to, ...(isFailed ? { error } : {}) },
    }),
  );
}
