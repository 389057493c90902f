import { defined } from '@skep/kernel';
import { isSuspended, isUpdating, type Service, type StagedUpdate, type Task } from '@skep/model';
import { FULL_WEIGHT, activeStageOf, taskRoleOf, trialReplicasOf } from '@skep/model/staged-update';
import { updateStrategyOf, type UpdateStrategy } from '@skep/model/update-strategy';
import type { ReadTx } from '@skep/store';

import { hasPassed as hasTaskPassed } from '../../core/tasks/proof.ts';
import { isActive, isNodeReachable, isRetired } from '../../core/tasks/slot.ts';
import { abortReasonOf, hasPassed, type Comparison } from './canary-analysis.ts';

export type StageDecision =
  | { readonly type: 'advance'; readonly stage: StagedUpdate }
  | { readonly type: 'switch'; readonly keepMs: number }
  | { readonly type: 'abort'; readonly reason: string }
  | { readonly type: 'clear' };

/** What this leader has measured at the current weight. */
export interface StageTraffic {
  readonly step: Comparison;
  /** The last moments. A long step would otherwise hide a canary that has just begun to fail. */
  readonly recent: Comparison;
  readonly observedMs: number;
}

export interface StageInput {
  readonly tx: ReadTx;
  readonly service: Service;
  readonly traffic: StageTraffic;
  readonly nowMs: number;
}

/** Decides on the next step of a canary or blue-green update. */
export function advanceStage(input: StageInput): StageDecision | undefined {
  const { tx, service, traffic } = input;
  const stage = activeStageOf(service);
  if (stage === undefined) {
    const isUsed = (task: Task): boolean => taskRoleOf(service, task) !== undefined && !isRetired(task);
    return service.stagedUpdate === undefined || tx.tasksByService(service.id).some(isUsed)
      ? undefined
      : { type: 'clear' };
  }
  if (isSuspended(service) || service.pendingDelete === true) {
    return undefined;
  }
  const strategy = updateStrategyOf(service.spec);
  const reason =
    strategy === undefined || stage.weight === 0
      ? undefined
      : (abortReasonOf(traffic.step, strategy) ?? abortReasonOf(traffic.recent, strategy));
  if (reason !== undefined) {
    return { type: 'abort', reason };
  }
  return isUpdating(service) ? nextStep(stage, strategy, input) : undefined;
}

/** A service that has lost its strategy continues with the switch. */
function nextStep(
  stage: StagedUpdate,
  strategy: UpdateStrategy | undefined,
  input: StageInput,
): StageDecision | undefined {
  const { nowMs } = input;
  const advance = (change: Partial<StagedUpdate>): StageDecision => ({
    type: 'advance',
    stage: defined({ ...stage, sinceMs: nowMs, ...change }),
  });
  const isApproved = strategy?.isManual !== true || stage.promotedBy !== undefined;
  if (stage.target < FULL_WEIGHT && strategy?.type !== 'canary') {
    return advance({ target: FULL_WEIGHT, waitsFor: 'tasks' });
  }
  if (stage.waitsFor === 'promotion') {
    return isApproved ? advance({ target: FULL_WEIGHT, waitsFor: 'tasks' }) : undefined;
  }
  if (!hasReadyTasks(stage, input)) {
    return undefined;
  }
  if (strategy === undefined || stage.target === FULL_WEIGHT) {
    return isApproved
      ? { type: 'switch', keepMs: strategy?.keepMs ?? 0 }
      : advance({ waitsFor: 'promotion' });
  }
  if (stage.waitsFor === 'tasks') {
    return advance({ weight: stage.target, waitsFor: 'duration' });
  }
  const change = afterAnalysis(stage, strategy, input.traffic);
  return change && advance(change);
}

/** A new leader observes a full step, because the measurements of the previous one are lost. */
function afterAnalysis(
  stage: StagedUpdate,
  strategy: UpdateStrategy,
  { step, observedMs }: StageTraffic,
): Partial<StagedUpdate> | undefined {
  if (observedMs < strategy.stepDurationMs) {
    return undefined;
  }
  if (!hasPassed(step, strategy)) {
    return stage.waitsFor === 'traffic' ? undefined : { waitsFor: 'traffic' };
  }
  const target = strategy.steps.find((each) => each > stage.weight) ?? FULL_WEIGHT;
  return target === FULL_WEIGHT && strategy.isManual
    ? { waitsFor: 'promotion' }
    : { target, waitsFor: 'tasks' };
}

/** Whether each task of the step has passed its monitor period, on a node that is still connected. */
function hasReadyTasks(stage: StagedUpdate, { tx, service }: StageInput): boolean {
  const slots = tx
    .tasksByService(service.id)
    .filter((task) => task.specVersion === stage.specVersion && isActive(task))
    .filter((task) => hasTaskPassed(service, task) && isNodeReachable(tx.get('node', task.nodeId ?? '')))
    .map(({ slot }) => slot);
  return new Set(slots).size >= Math.max(1, trialReplicasOf(service.spec, stage));
}
