import {
  isUpdateUnfinished,
  rollbackTarget,
  type GoodRevision,
  type Service,
  type UpdateStatus,
} from '@skep/model';

import { isRollback, rolloutPolicy } from './rollout-policy.ts';
import type { RolloutView } from './slot-progress.ts';
import type { ReconcileInput, TaskPlan } from './task-plan.ts';

/** The context of one step of an update or a rollback. */
export interface Rollout extends RolloutView, Pick<ReconcileInput, 'createMax' | 'hold'> {
  readonly startedAtMs: number;
  readonly plan: TaskPlan;
  /** A global service has old tasks on nodes that its constraints now exclude. They stop when a new task serves. */
  readonly hasLeavingTasks?: boolean;
}

export function rolloutOf(input: Omit<ReconcileInput, 'tasks'>, plan: TaskPlan): Rollout {
  const { service, nowMs, createMax, hold } = input;
  const policy = rolloutPolicy(service);
  const mayRollBack =
    policy.failureAction === 'rollback' &&
    !isRollback(service) &&
    service.updateStatus?.pausedBy === undefined;
  return {
    service,
    nowMs,
    createMax,
    hold,
    plan,
    policy,
    startedAtMs: service.updateStatus?.startedAtMs ?? nowMs,
    isRollback: isRollback(service),
    rollbackTo: mayRollBack ? automaticTarget(service) : undefined,
  };
}

/** Any failure aborts a staged update, whatever its failure action is, and also while a user has paused it. */
export function stagedRolloutOf(input: Omit<ReconcileInput, 'tasks'>, plan: TaskPlan): Rollout {
  const rollout = rolloutOf(input, plan);
  return {
    ...rollout,
    policy: { ...rollout.policy, failureAction: 'rollback', maxFailurePerMille: 0 },
    rollbackTo: input.service.lastGood,
  };
}

/** A return to the good revision is never rolled back, and neither is an update to a spec with the same tasks. */
function automaticTarget(service: Service): GoodRevision | undefined {
  const target = service.lastGood ?? rollbackTarget(service);
  return target?.specVersion === service.specVersion ? undefined : target;
}

/** The mark of a rollback to a revision lasts until that rollout ends. */
export function revisionRollbackField(service: Service): Pick<UpdateStatus, 'isRevisionRollback'> {
  return service.updateStatus?.isRevisionRollback === true && isUpdateUnfinished(service)
    ? { isRevisionRollback: true }
    : {};
}

export function operationOf(rollout: Rollout): 'rollback' | 'update' {
  return rollout.isRollback || revisionRollbackField(rollout.service).isRevisionRollback === true
    ? 'rollback'
    : 'update';
}

export function eventAttributes(failed: number, total: number, rollout: Rollout): Record<string, string> {
  return {
    failed: String(failed),
    total: String(total),
    ...(operationOf(rollout) === 'rollback' ? { rollback: 'true' } : {}),
  };
}
