import { createHash } from 'node:crypto';

import { mask } from '@skep/contract';
import { defined, encodeCbor, formatDurationMs } from '@skep/kernel';
import {
  isRollbackRollout,
  CRASH_LOOP_COUNT_FAILED,
  blockingPreStart,
  canonicalSpec,
  effectiveUpdateConfig,
  isUpdatePaused,
  isUpdating,
  type DeploymentFailure,
  type DeploymentState,
  type PendingService,
  type Service,
  type Task,
} from '@skep/model';
import { DEFAULT_DEADLINE_MS, defaultDeadlineMs, ownDeadlineMs } from '@skep/orchestrator';
import {
  causeReason,
  dependencyReason,
  explainReason,
  failedSlots,
  hasFailed,
  isActive,
  isOfCurrentRun,
  mayComplete,
  pausedBy,
  summarise,
  type Reason,
  type NodeLookup,
  type ServiceSummary,
  type TaskFacts,
} from '@skep/reasons';

import { activeStageOf } from '@skep/model/staged-update';
import { readerFor } from '../../cluster/audit/utc-reader.ts';
import { truncate } from './changes.ts';

const MESSAGE_LENGTH_MAX = 1000;
/** A global service without tasks has no eligible node, once the control loops have had this time to create them. */
const FIRST_PASS_MS = 2000;

/** The result of a deployment for one of its services. */
export interface ServiceOutcome {
  readonly state: DeploymentState;
  readonly name?: string;
  /** Absent while the service waits for another one. */
  readonly phase?: 'migration' | 'rollout';
  readonly failure?: DeploymentFailure;
  /** The rollout is running, so an earlier failure no longer applies. */
  readonly isRollingOut?: boolean;
  /** The step of a canary or blue-green update, for the log. */
  readonly step?: string;
  readonly migration?: { readonly startedAtMs: number; readonly taskIds: readonly string[] };
  /** When the outcome changes unless something else happens. */
  readonly changesAtMs?: number;
}

export interface Observation {
  readonly service: Service;
  /** Not called during a rolling update, whose status has the result. */
  readonly tasks: () => readonly TaskFacts[];
  readonly taskOf: (id: string) => Task | undefined;
  readonly nodeOf: NodeLookup;
  readonly isRollback: boolean;
  /** The start of the leader's term. The time without a leader does not count toward a deadline. */
  readonly leaderSinceMs: number;
  readonly nowMs: number;
}

/** Identifies a release across retries, each of which gets a new spec version. */
export function releaseDigest({ spec }: Service): string {
  return createHash('sha256')
    .update(encodeCbor(canonicalSpec(spec).task))
    .digest('base64url')
    .slice(0, 8);
}

/** Every viewer and alert receiver gets the message, so it must not quote a command line. */
export function failureMessage(message: string): string {
  return truncate(mask({ message }).message, MESSAGE_LENGTH_MAX);
}

export function serviceOutcome(pending: PendingService, observation: Observation): ServiceOutcome {
  const replaced = replacedOutcome(pending, observation);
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

const phaseOf = ({ isMigration }: PendingService): 'migration' | 'rollout' =>
  isMigration === true ? 'migration' : 'rollout';

const describe = (finding: Reason): string => explainReason(finding, readerFor('en')).headline;

function failed(
  { spec }: Service,
  phase: 'migration' | 'rollout',
  cause: { message: string; taskId?: string | undefined; retryUntilMs?: number | undefined },
): ServiceOutcome {
  const failure = defined<DeploymentFailure>({
    ...cause,
    phase,
    service: spec.name,
    message: failureMessage(
      cause.message.startsWith(`${spec.name}.`) ? cause.message : `${spec.name}: ${cause.message}`,
    ),
  });
  return { state: 'failed', phase, failure };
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
  { service, isRollback }: Observation,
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
  };
}

/** Returns the outcome for a service whose new tasks cannot start now. */
function heldOutcome(pending: PendingService, observation: Observation): ServiceOutcome | undefined {
  const { service } = observation;
  if (service.stopped !== undefined || pausedBy(service) !== undefined) {
    return { state: 'inProgress' };
  }
  const run = awaitedRun(service);
  if (run !== undefined && (run.state === 'failed' || run.retryUntilMs !== undefined)) {
    const { message = 'pre_start failed', steps, retryUntilMs } = run;
    return failed(service, 'migration', { message, taskId: steps.at(-1)?.taskId, retryUntilMs });
  }
  const dependency = dependencyReason(service);
  if (dependency?.cause !== undefined) {
    return withoutPhase(failed(service, phaseOf(pending), { message: describe(dependency) }));
  }
  if (isUpdatePaused(service)) {
    return failedUpdate(pending, service);
  }
  if (dependency !== undefined) {
    return isUpdating(service)
      ? { state: 'inProgress' }
      : withoutPhase(
          untilDeadline(pending, observation, {
            cause: dependency,
            progressAtMs: 0,
            defaultMs: DEFAULT_DEADLINE_MS.long,
          }),
        );
  }
  return run && { state: 'inProgress', phase: 'migration', isRollingOut: run.rejections === undefined };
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

function rolloutOutcome(pending: PendingService, observation: Observation): ServiceOutcome {
  const { service } = observation;
  const state = service.updateStatus?.state;
  const phase = phaseOf(pending);
  if (isUpdating(service)) {
    return defined({ state: 'inProgress', phase, isRollingOut: true, step: stepOf(service) });
  }
  const hasCompleted = state !== undefined && failedSlots(service) === 0 && phase === 'rollout';
  return hasCompleted || service.schedule !== undefined
    ? { state: 'live', phase }
    : taskOutcome(pending, observation);
}

/** Decides by the tasks if no rolling update does: for a new service, a job, or a change in place. */
function taskOutcome(pending: PendingService, observation: Observation): ServiceOutcome {
  const { service, nodeOf, nowMs } = observation;
  const phase = phaseOf(pending);
  const summary = summarise(service, observation.tasks(), nodeOf, nowMs);
  const running = summary.slots.flatMap(({ current }) =>
    current?.status.state === 'running' ? current : [],
  );
  const progressAtMs = running.reduce((last, { startedAtMs = 0 }) => Math.max(last, startedAtMs), 0);
  const isWorking = (summary.isJob || phase === 'migration') && running.length > 0;
  if (!isWorking && isServed(service, summary)) {
    const changesAtMs = stableAtMs(observation, summary, progressAtMs);
    return changesAtMs <= nowMs ? { state: 'live', phase } : { state: 'inProgress', phase, changesAtMs };
  }
  const culprit = summary.culprit ?? summary.checking;
  const cause = causeReason({ culprit, loop: summary.loop }, nodeOf);
  if (keepsFailing(service, summary)) {
    const message = cause === undefined ? 'new tasks failed' : describe(cause);
    return failed(service, phase, { message, taskId: culprit?.id });
  }
  const defaultMs = summary.slots
    .flatMap(({ current }) => current ?? [])
    .reduce<number>(
      (longest, { status }) => Math.max(longest, defaultDeadlineMs({ status, spec: service.spec.task })),
      DEFAULT_DEADLINE_MS.short,
    );
  return isWorking
    ? { state: 'inProgress', phase }
    : untilDeadline(pending, observation, { cause, progressAtMs, defaultMs, taskId: culprit?.id });
}

/** An old task that serves alongside a failing replacement does not count. */
function isServed({ lastGood, specVersion }: Service, { healthy, desired, slots }: ServiceSummary): boolean {
  const oldVersion =
    lastGood === undefined || lastGood.specVersion === specVersion ? -1 : lastGood.specVersion;
  return (
    healthy >= desired &&
    slots.every(({ serving }) => serving === undefined || serving.specVersion > oldVersion)
  );
}

function stableAtMs(
  { service, leaderSinceMs }: Observation,
  { desired }: ServiceSummary,
  startedAtMs: number,
): number {
  if (desired === 0 && service.spec.mode.type.startsWith('global')) {
    return Math.max(service.updatedAtMs, leaderSinceMs) + FIRST_PASS_MS;
  }
  return startedAtMs === 0 ? 0 : startedAtMs + effectiveUpdateConfig(service.spec.update).monitorNs / 1e6;
}

function keepsFailing(service: Service, { loop, culprit, slots }: ServiceSummary): boolean {
  const hasGivenUp =
    culprit !== undefined &&
    !isActive(culprit) &&
    hasFailed(culprit, mayComplete(service)) &&
    !slots.some(({ current, history }) => current !== undefined && history.includes(culprit));
  return hasGivenUp || failedSlots(service) > 0 || (loop?.count ?? 0) >= CRASH_LOOP_COUNT_FAILED;
}

interface Stall {
  readonly cause: Reason | undefined;
  readonly progressAtMs: number;
  readonly defaultMs: number;
  readonly taskId?: string | undefined;
}

/** Applies the deadline of an update to a service that has no update status. */
function untilDeadline(
  pending: PendingService,
  { service, leaderSinceMs, nowMs }: Observation,
  { cause, progressAtMs, defaultMs, taskId }: Stall,
): ServiceOutcome {
  const limitMs = ownDeadlineMs(service.spec) ?? defaultMs;
  const changesAtMs = Math.max(service.updatedAtMs, leaderSinceMs, progressAtMs) + limitMs;
  const phase = phaseOf(pending);
  if (nowMs < changesAtMs) {
    return { state: 'inProgress', phase, changesAtMs };
  }
  const reason = cause === undefined ? '' : `: ${describe(cause)}`;
  return failed(service, phase, { message: `no progress for ${formatDurationMs(limitMs)}${reason}`, taskId });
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
