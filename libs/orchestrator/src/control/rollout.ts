import { SwarmError } from '@skep/kernel';
import type { Service, UpdateState } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { hasExited } from '../slot.ts';
import { nextSpecVersion } from '../spec-version.ts';
import { assertVersion, changedFromOf } from './env.ts';
import { resolveService } from './resolve.ts';
import type { ServiceTarget } from './service.ts';

export interface RolloutInput extends ServiceTarget {
  /** Who asks; part of the message that clients show, and by which libs/reasons tells it from a failure. */
  readonly by: string;
}

const PAUSED: Partial<Record<UpdateState, UpdateState>> = {
  updating: 'paused',
  rollback_started: 'rollback_paused',
};

const RESUMED: Partial<Record<UpdateState, UpdateState>> = {
  paused: 'updating',
  rollback_paused: 'rollback_started',
};

/**
 * Stops a rollout, or the way back, where it is. What is being replaced at the moment comes to its end; nothing else is
 * replaced until somebody resumes it, rolls back, or deploys anew. One that is paused already stays as it is.
 * @throws SwarmError `failed_precondition` "service web has no update under way".
 */
export function pauseRollout(tx: WriteTx, input: RolloutInput): Service {
  const service = resolveService(tx, input.service);
  assertVersion(service, input.version);
  const state = service.updateStatus?.state;
  return state !== undefined && RESUMED[state] !== undefined
    ? service
    : move(tx, service, {
        states: PAUSED,
        what: 'paused',
        by: input.by,
        refusal: 'has no update in progress',
      });
}

/**
 * Goes on with a paused rollout. What failed before is tried again, and counts no more: else the same failures would
 * pause it at once. One that is under way stays as it is.
 * @throws SwarmError `failed_precondition` "service web has no paused update".
 */
export function resumeRollout(tx: WriteTx, input: RolloutInput): Service {
  const service = resolveService(tx, input.service);
  assertVersion(service, input.version);
  const state = service.updateStatus?.state;
  if (state !== undefined && PAUSED[state] !== undefined) {
    return service;
  }
  const specVersion = hasFailures(tx, service) ? nextSpecVersion(tx, service) : service.specVersion;
  return move(
    tx,
    { ...service, specVersion },
    { states: RESUMED, what: 'resumed', by: input.by, refusal: 'has no paused update' },
  );
}

function hasFailures(tx: ReadTx, { id, specVersion }: Service): boolean {
  return tx.tasksByService(id).some((task) => task.specVersion === specVersion && hasExited(task));
}

interface Move {
  readonly states: Partial<Record<UpdateState, UpdateState>>;
  readonly what: 'paused' | 'resumed';
  readonly by: string;
  readonly refusal: string;
}

/** The spec stays, so an edit that somebody has open is not refused for it. */
function move(tx: WriteTx, service: Service, { states, what, by, refusal }: Move): Service {
  const { updateStatus: status } = service;
  const state = status === undefined ? undefined : states[status.state];
  if (status === undefined || state === undefined) {
    throw new SwarmError('failed_precondition', `service ${service.spec.name} ${refusal}`);
  }
  const subject = state.startsWith('rollback') ? 'rollback' : 'update';
  const { pausedBy: _earlier, ...rest } = status;
  const actor = RESUMED[state] === undefined ? {} : { pausedBy: by };
  return tx.update('service', {
    ...service,
    changedFrom: changedFromOf(service),
    updateStatus: { ...rest, state, message: `${subject} ${what} by ${by}`, ...actor },
  });
}
