import { SwarmError, defined } from '@skep/kernel';
import {
  isRollbackRollout,
  hasExited,
  isUpdatePaused,
  isUpdating,
  blockingPreStart,
  type Service,
  type UpdateState,
} from '@skep/model';
import { activeStageOf } from '@skep/model/staged-update';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertVersion, changedFromOf, type ServiceTarget } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { afterResume } from '../../core/revisions/revisions.ts';
import { nextSpecVersion } from '../../core/tasks/spec-version.ts';
import { retriedRun } from '../pre-start/request-run.ts';

export interface RolloutInput extends ServiceTarget {
  /** The requesting user, shown in the status. libs/reasons uses it to distinguish a manual pause from a failure. */
  readonly by: string;
}

const PAUSED: Partial<Record<UpdateState, UpdateState>> = {
  updating: 'paused',
  rollback_started: 'rollback_paused',
  // A user's pause ends the retries of a failed update.
  paused: 'paused',
  rollback_paused: 'rollback_paused',
};

const RESUMED: Partial<Record<UpdateState, UpdateState>> = {
  paused: 'updating',
  rollback_paused: 'rollback_started',
};

/**
 * Pauses an update or rollback. Replacements in progress finish, and no more start until a resume, rollback or new
 * deploy. Idempotent.
 * @throws SwarmError `failed_precondition` "service web has no update in progress".
 */
export function pauseRollout(tx: WriteTx, input: RolloutInput): Service {
  const service = resolveService(tx, input.service);
  assertVersion(service, input.version);
  return isUpdatePaused(service) && service.updateStatus?.retryUntilMs === undefined
    ? service
    : transition(tx, service, {
        states: PAUSED,
        verb: 'paused',
        by: input.by,
        errorSuffix: 'has no update in progress',
      });
}

/**
 * Resumes a paused rollout. Earlier failures are retried and no longer count, or they would pause it again immediately.
 * Idempotent.
 * @throws SwarmError `failed_precondition` "service web has no paused update".
 */
export function resumeRollout(tx: WriteTx, input: RolloutInput): Service {
  const service = resolveService(tx, input.service);
  assertVersion(service, input.version);
  if (isUpdating(service)) {
    return service;
  }
  // A failure would have aborted a staged update.
  const stage = activeStageOf(service);
  const specVersion =
    (stage === undefined && hasFailures(tx, service)) || blockingPreStart(service)?.state === 'failed'
      ? nextSpecVersion(tx, service)
      : service.specVersion;
  return transition(
    tx,
    defined({
      ...service,
      ...retriedRun(service, specVersion),
      specVersion,
      stagedUpdate: stage === undefined ? service.stagedUpdate : { ...stage, specVersion },
      ...afterResume(service, specVersion),
    }),
    { states: RESUMED, verb: 'resumed', by: input.by, errorSuffix: 'has no paused update' },
  );
}

function hasFailures(tx: ReadTx, { id, specVersion }: Service): boolean {
  return tx.tasksByService(id).some((task) => task.specVersion === specVersion && hasExited(task));
}

interface Transition {
  readonly states: Partial<Record<UpdateState, UpdateState>>;
  readonly verb: 'paused' | 'resumed';
  readonly by: string;
  readonly errorSuffix: string;
}

/** Preserves `changedFrom`: the spec is unchanged, so a concurrent edit does not conflict. */
function transition(tx: WriteTx, service: Service, { states, verb, by, errorSuffix }: Transition): Service {
  const { updateStatus: status } = service;
  const state = status === undefined ? undefined : states[status.state];
  if (status === undefined || state === undefined) {
    throw new SwarmError('failed_precondition', `service ${service.spec.name} ${errorSuffix}`);
  }
  const subject = isRollbackRollout(service) ? 'rollback' : 'update';
  const { pausedBy: _earlier, retryUntilMs: _ended, failure, ...rest } = status;
  const details = verb === 'resumed' ? { resumedAtMs: tx.nowMs } : defined({ pausedBy: by, failure });
  return tx.update('service', {
    ...service,
    changedFrom: changedFromOf(service),
    updateStatus: { ...rest, state, message: `${subject} ${verb} by ${by}`, ...details },
  });
}
