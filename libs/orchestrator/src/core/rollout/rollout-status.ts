// The rulings that end a rollout, with the status and the event that clients see.
import { defined } from '@skep/kernel';
import { isUpdateUnfinished, type Service, type UpdateStatus } from '@skep/model';

import { afterVerdict, rollbackTargetOf, type Verdict } from '../revisions/revisions.ts';
import type { Ruling, SlotInput } from '../slots/task-plan.ts';
import { isRollback } from '../tasks/rollout-policy.ts';

export type Failure = NonNullable<UpdateStatus['failure']>;

/** The number of slots whose new task has failed, and of all slots. */
export interface Tally {
  readonly failed: number;
  readonly total: number;
}

type Moment = Pick<SlotInput, 'service' | 'nowMs'>;

const MESSAGE_CHARS_MAX = 500;

/** The mark of a rollback to a revision lasts until that rollout ends. */
const revisionRollbackMark = (service: Service): true | undefined =>
  isUpdateUnfinished(service) ? service.updateStatus?.isRevisionRollback : undefined;

export const operationOf = (service: Service): 'rollback' | 'update' =>
  isRollback(service) || revisionRollbackMark(service) === true ? 'rollback' : 'update';

const attributesOf = (service: Service, { failed, total }: Tally): Record<string, string> => ({
  failed: String(failed),
  total: String(total),
  ...(operationOf(service) === 'rollback' ? { rollback: 'true' } : {}),
});

/** Rolls back if the policy asks for it and a revision has served. Otherwise pauses. */
export function failRollout(
  { service, nowMs }: Moment,
  outcome: Pick<UpdateStatus, 'retryUntilMs'> & { readonly failure: Failure },
  tally: Tally = { failed: 0, total: 0 },
): Ruling {
  const failure = {
    ...outcome.failure,
    message: outcome.failure.message.slice(0, MESSAGE_CHARS_MAX).toWellFormed(),
  };
  // Docker clients know the first wording.
  const cause =
    failure.cause === 'task'
      ? ` due to failure or early termination of task ${failure.taskId ?? ''}`
      : `: ${failure.message}`;
  const rollbackTo = rollbackTargetOf(service);
  const { startedAtMs = nowMs, pausedBy, lacksSpareCapacity } = service.updateStatus ?? {};
  const updateStatus: UpdateStatus =
    rollbackTo === undefined
      ? defined({
          isRevisionRollback: revisionRollbackMark(service),
          state: isRollback(service) ? 'rollback_paused' : 'paused',
          startedAtMs,
          message: `${operationOf(service)} paused${cause}`,
          failure,
          pausedBy,
          retryUntilMs: outcome.retryUntilMs,
          lacksSpareCapacity,
        })
      : { state: 'rollback_started', startedAtMs: nowMs, message: `update rolled back${cause}`, failure };
  return {
    updateStatus,
    rollbackTo,
    fields: afterVerdict(service, { state: 'failed' }),
    event: {
      action: rollbackTo === undefined ? 'rollout.paused' : 'rollout.rolled-back',
      severity: 'error',
      message: updateStatus.message,
      attributes: {
        ...attributesOf(service, tally),
        ...(failure.cause === 'task' ? {} : { cause: failure.message }),
      },
    },
  };
}

export function completeRollout({ service, nowMs }: Moment, verdict: Verdict, tally: Tally): Ruling {
  const { failed, total } = tally;
  const failures = failed === 0 ? '' : `; new tasks failed in ${String(failed)} of ${String(total)} slots`;
  const message = `${operationOf(service)} completed${failures}`;
  return {
    updateStatus: defined({
      isRevisionRollback: revisionRollbackMark(service),
      state: isRollback(service) ? 'rollback_completed' : 'completed',
      startedAtMs: service.updateStatus?.startedAtMs ?? nowMs,
      completedAtMs: nowMs,
      failure: service.updateStatus?.failure,
      message,
      failedSlots: failed === 0 ? undefined : failed,
    }),
    fields: afterVerdict(service, verdict),
    event: {
      action: 'rollout.completed',
      severity: failed === 0 ? 'info' : 'warning',
      message,
      attributes: attributesOf(service, tally),
    },
  };
}
