import type { ServiceResult } from '@skep/contract';
import { defined } from '@skep/kernel';
import { isUpdating, type Service } from '@skep/model';
import { deploymentsOfService } from '@skep/orchestrator/core/commands/deployments';
import { pausedBy, summarise } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { observe, type Observation, type ServiceOutcome } from './outcome.ts';
import { hasFallback } from './revision-proof.ts';
import { dependencyOutcome, preStartOutcome, serviceOutcome } from './service-outcome.ts';
import { taskOutcome } from './task-outcome.ts';

/** The service as a change left it. */
export interface ChangedService {
  readonly specVersion?: number | undefined;
  readonly replicas?: number | undefined;
  readonly isUpdating?: boolean | undefined;
}

/**
 * Returns the result of a change that starts no deployment: scaling, starting, waking, moving a volume, or resuming or
 * promoting an update. While a deployment tracks the service, the change has no result before that deployment has one.
 */
export function serviceResult(
  tx: ReadTx,
  service: Service,
  change: ChangedService,
  nowMs: number,
): ServiceResult {
  const { id, updatedAtMs } = service;
  const observation = observe(tx, service, { changedAtMs: updatedAtMs, leaderSinceMs: 0, nowMs });
  const { state, waitsFor, deadlineAtMs, failure } = changeOutcome(change, observation);
  const tracked = deploymentsOfService(tx, service)[0]?.pending?.find((each) => each.id === id);
  const isUndecided = tracked !== undefined && tracked.hasFailed !== true && pausedBy(service) === undefined;
  return isUndecided && (state === 'live' || state === 'failed')
    ? defined({ id, state: 'inProgress', waitsFor: 'tasks', deadlineAtMs: tracked.deadlineAtMs })
    : defined({ id, state, waitsFor, deadlineAtMs, failure });
}

function changeOutcome(change: ChangedService, observation: Observation): ServiceOutcome {
  const { service } = observation;
  const { id, spec } = service;
  const { specVersion = service.specVersion, replicas } = change;
  const isRescaled =
    spec.mode.type === 'replicated' && replicas !== undefined && replicas !== spec.mode.replicas;
  if (service.pendingDelete === true || (isRescaled && specVersion === service.specVersion)) {
    return { state: 'superseded' };
  }
  const isRollout = change.isUpdating === true || isUpdating(service);
  return isRollout || specVersion !== service.specVersion || service.stopped !== undefined
    ? serviceOutcome({ id, specVersion, digest: '', hasRollout: true }, observation, false)
    : replicasOutcome(observation);
}

/** Decides whether a service has its replicas. They may run the last good revision, as after a failed update. */
function replicasOutcome(observation: Observation): ServiceOutcome {
  const { service, tasks, nodeOf, nowMs } = observation;
  if (service.schedule !== undefined) {
    return { state: 'live' };
  }
  const run = hasFallback(service) ? undefined : preStartOutcome(service);
  const goal = { phase: 'rollout', isProved: true, hasFailedSlots: false } as const;
  return (
    (run?.state === 'failed' ? run : (dependencyOutcome('rollout', observation) ?? run)) ??
    taskOutcome(goal, observation, summarise(service, tasks(), nodeOf, nowMs))
  );
}
