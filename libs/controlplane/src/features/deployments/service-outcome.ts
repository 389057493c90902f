import { createHash } from 'node:crypto';

import { defined, encodeCbor } from '@skep/kernel';
import {
  isRollbackRollout,
  blockingPreStart,
  canonicalSpec,
  isUpdatePaused,
  isUpdating,
  type PendingService,
  type Service,
} from '@skep/model';
import { activeStageOf } from '@skep/model/staged-update';
import { DEFAULT_DEADLINE_MS } from '@skep/orchestrator';
import { dependencyReason, failedSlots, isOfCurrentRun, pausedBy, summarise } from '@skep/reasons';

import {
  FIRST_PASS_MS,
  describeReason,
  failed,
  phaseOf,
  untilDeadline,
  type Observation,
  type ServiceOutcome,
} from './outcome.ts';
import { hasProvedItself } from './revision-proof.ts';
import { afterOldTasks, taskOutcome, volumeWaitOf } from './task-outcome.ts';

/** A canary has no deadline. After this time without enough requests, it needs the attention of a user. */
const NO_TRAFFIC_MS = 600_000;

/** Identifies a release across retries, each of which gets a new spec version. */
export function releaseDigest({ spec }: Service): string {
  return createHash('sha256')
    .update(encodeCbor(canonicalSpec(spec).task))
    .digest('base64url')
    .slice(0, 8);
}

/** Decides the result of a release for one service. `isRollback` is set if the release itself is a rollback. */
export function serviceOutcome(
  pending: PendingService,
  observation: Observation,
  isRollback: boolean,
): ServiceOutcome {
  const replaced = replacedOutcome(pending, observation.service, isRollback);
  return defined({
    ...withMissingImage(
      replaced ?? heldOutcome(pending, observation) ?? rolloutOutcome(pending, observation),
      observation,
    ),
    name: observation.service.spec.name,
    migration:
      replaced?.state === 'superseded' || pending.hasMigrated === true
        ? undefined
        : migrationOf(pending, observation),
  });
}

function withMissingImage(outcome: ServiceOutcome, { taskOf }: Observation): ServiceOutcome {
  const { failure } = outcome;
  const reason = failure?.taskId === undefined ? undefined : taskOf(failure.taskId)?.status.reason;
  const image = reason?.code.startsWith('image.') === true ? reason.params?.['ref'] : undefined;
  return failure === undefined || image === undefined
    ? outcome
    : { ...outcome, failure: { ...failure, image } };
}

function failedUpdate(pending: PendingService, service: Service): ServiceOutcome {
  const { failure, message = '', retryUntilMs } = service.updateStatus ?? {};
  const phase = failure?.cause === 'preStart' ? 'migration' : phaseOf(pending);
  return failed(service, phase, {
    message: failure?.message ?? message,
    taskId: failure?.taskId,
    retryUntilMs,
  });
}

/** Returns the outcome for a service that no longer has the deployed spec. */
function replacedOutcome(
  pending: PendingService,
  service: Service,
  isRollback: boolean,
): ServiceOutcome | undefined {
  if (service.specVersion === pending.specVersion) {
    return undefined;
  }
  const isSameRelease = releaseDigest(service) === pending.digest;
  if (!isRollbackRollout(service) || (isRollback && isSameRelease)) {
    return isSameRelease ? undefined : { state: 'superseded' };
  }
  const { state, failure } = service.updateStatus ?? {};
  if (failure === undefined) {
    return { state: 'rolledBack' };
  }
  return {
    ...failedUpdate(pending, service),
    state: state === 'rollback_completed' ? 'rolledBack' : 'failed',
    ...(isUpdating(service) && service.stopped === undefined ? { waitsFor: 'rollback' } : {}),
  };
}

/** Returns the outcome for a service whose new tasks cannot start now. */
function heldOutcome(pending: PendingService, observation: Observation): ServiceOutcome | undefined {
  const { service } = observation;
  if (service.stopped !== undefined || pausedBy(service) !== undefined) {
    return { state: 'inProgress', waitsFor: service.stopped === undefined ? 'resume' : 'start' };
  }
  const run = preStartOutcome(service);
  if (run?.state === 'failed') {
    return run;
  }
  const dependency = dependencyOutcome(phaseOf(pending), observation);
  const isOwnFailure = isUpdatePaused(service) && service.waitingFor?.failure === undefined;
  return isOwnFailure ? failedUpdate(pending, service) : (dependency ?? run);
}

/** Returns the outcome for a service whose `pre_start` steps have not succeeded. Each step has its own deadline. */
export function preStartOutcome(service: Service): ServiceOutcome | undefined {
  const run = awaitedRun(service);
  if (run === undefined) {
    return undefined;
  }
  const { state, message = 'pre_start failed', steps, retryUntilMs, rejections } = run;
  return state === 'failed' || retryUntilMs !== undefined
    ? failed(service, 'migration', { message, taskId: steps.at(-1)?.taskId, retryUntilMs })
    : {
        state: 'inProgress',
        phase: 'migration',
        waitsFor: 'preStart',
        isRollingOut: rejections === undefined,
      };
}

/** Returns the outcome for a service that waits for another one. */
export function dependencyOutcome(
  phase: 'migration' | 'rollout',
  observation: Observation,
): ServiceOutcome | undefined {
  const { service, changedAtMs, nowMs } = observation;
  const cause = dependencyReason(service);
  if (cause === undefined || service.waitingFor === undefined) {
    return undefined;
  }
  const wait = {
    state: 'inProgress',
    waitsFor: 'dependency',
    dependency: service.waitingFor.service,
  } as const;
  if (cause.cause !== undefined) {
    // The change may have repaired the dependency.
    return nowMs >= changedAtMs && nowMs < changedAtMs + FIRST_PASS_MS
      ? { ...wait, changesAtMs: changedAtMs + FIRST_PASS_MS }
      : withoutPhase(failed(service, phase, { message: describeReason(cause) }));
  }
  const stall = { waitsFor: wait.waitsFor, cause, progressAtMs: 0, defaultMs: DEFAULT_DEADLINE_MS.long };
  return isUpdating(service)
    ? wait
    : { ...withoutPhase(untilDeadline(phase, observation, stall)), dependency: wait.dependency };
}

/** The `pre_start` steps of a scheduled job, or of a service without replicas, are deferred until its next task. */
function awaitedRun(service: Service): Service['preStart'] {
  const {
    spec: { mode },
    schedule,
    preStart,
  } = service;
  const isIdle = schedule !== undefined || (mode.type === 'replicated' && mode.replicas === 0);
  return isIdle && preStart?.state === 'pending' ? undefined : blockingPreStart(service);
}

function withoutPhase({ phase: _phase, ...outcome }: ServiceOutcome): ServiceOutcome {
  return outcome;
}

function stepOf(service: Service): string | undefined {
  const { waitsFor, weight = 0 } = activeStageOf(service) ?? {};
  if (waitsFor === 'promotion') {
    return 'waiting for promotion';
  }
  return weight === 0
    ? undefined
    : `canary at ${String(weight)}%${waitsFor === 'traffic' ? ', waiting for more traffic' : ''}`;
}

/** A rolling update fails by its own deadlines, so this only reports what it waits for. */
function updateWaitOf({ service, tasks, nowMs }: Observation): ServiceOutcome['waitsFor'] {
  const stage = activeStageOf(service);
  if (stage?.waitsFor === 'promotion') {
    return 'promotion';
  }
  if (stage?.waitsFor === 'traffic' && nowMs - stage.sinceMs >= NO_TRAFFIC_MS) {
    return 'traffic';
  }
  const hasData = (service.spec.task.container.mounts ?? []).length > 0 || service.foundData !== undefined;
  return (hasData ? volumeWaitOf(tasks()) : undefined) ?? 'tasks';
}

function rolloutOutcome(pending: PendingService, observation: Observation): ServiceOutcome {
  const { service, tasks, nodeOf, nowMs } = observation;
  const phase = phaseOf(pending);
  if (isUpdating(service)) {
    const waitsFor = updateWaitOf(observation);
    return defined({ state: 'inProgress', phase, waitsFor, isRollingOut: true, step: stepOf(service) });
  }
  if (service.schedule !== undefined) {
    return { state: 'live', phase };
  }
  const summary = summarise(service, tasks(), nodeOf, nowMs);
  const isProved = hasProvedItself(service, summary, nowMs);
  return isProved && pending.hasRollout === true && phase === 'rollout'
    ? afterOldTasks(phase, observation, summary)
    : taskOutcome({ phase, isProved, hasFailedSlots: failedSlots(service) > 0 }, observation, summary);
}

/** Returns the runs of `pre_start`, or of a job on whose completion another service depends. */
function migrationOf(pending: PendingService, { service, tasks }: Observation): ServiceOutcome['migration'] {
  const { preStart } = service;
  const steps = preStart !== undefined && preStart.specVersion >= pending.specVersion ? preStart.steps : [];
  const jobs = (pending.isMigration === true ? tasks() : [])
    .filter((task) => task.specVersion >= pending.specVersion && isOfCurrentRun(service, task))
    .flatMap(({ id, startedAtMs, endedAtMs }) => {
      const atMs = startedAtMs ?? endedAtMs;
      return atMs === undefined ? [] : { taskId: id, startedAtMs: atMs };
    });
  const runs = [...steps, ...jobs].sort((a, b) => a.startedAtMs - b.startedAtMs);
  return runs[0] && { startedAtMs: runs[0].startedAtMs, taskIds: runs.map(({ taskId }) => taskId) };
}
