import { SwarmError, defined } from '@skep/kernel';
import {
  FILE_DIGEST_LABEL,
  isUpdatePaused,
  isUpdating,
  isUpdateUnfinished,
  nextCount,
  retainedSpecs,
  rollbackTarget,
  blockingPreStart,
  isJobMode,
  type Service,
  type ServiceSpec,
  type UpdateStatus,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { assertVersion, type ControlEnv, type ServiceTarget } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { afterChange, hasSamePlacement, servingRevision } from '../../core/revisions/revisions.ts';
import { isMigration } from '../../core/revisions/run-state.ts';
import { skipRun } from '../../core/revisions/skipped-run.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { tasksOverNodeLimit } from '../../core/tasks/node-limit.ts';
import { isActive, slotsByNumber } from '../../core/tasks/slot.ts';
import { specChange } from '../../core/tasks/spec-change.ts';
import { nextSpecVersion } from '../../core/tasks/spec-version.ts';
import { withDefaultLimits } from '../../placement/quota/default-limits.ts';
import { admissionNotes } from '../../placement/quota/notes.ts';
import { reservedSpecOf } from '../../placement/quota/usage.ts';
import { withAutoscaledReplicas } from '../autoscale/autoscale-policy.ts';
import { withManualReplicas } from '../autoscale/autoscale.ts';
import { withStage, withSwitchBack } from '../canary/start-stage.ts';
import { pruneServiceCredentials } from '../images/credentials.ts';
import { digestsForRelease } from '../images/image-digests.ts';
import { rollbackRecord } from '../images/rolled-back.ts';
import { newRun, runAfterChange, keepMigratedImage, specForRetry } from '../pre-start/request-run.ts';
import { isInQuarantinedStack } from '../releases/quarantined-service.ts';
import { heldJobFields } from '../releases/released-revision.ts';
import { assertStaysInStack, stoppedField } from '../releases/stopped-service.ts';
import {
  isDeployOf,
  isRollbackOrigin,
  isStackOrigin,
  restrictionsAfter,
  type UpdateOrigin,
} from '../releases/update-origin.ts';
import { declareRestrictions, restrictedRollback } from '../routes/restrictions.ts';
import { assertAccessLists, assertDomainsFree, assertNoBypass } from '../routes/service-routes.ts';
import {
  assertTargetsListen,
  freeRetainedPorts,
  trafficFields,
  withTrafficFields,
} from '../routes/service-traffic.ts';
import { scheduleField } from '../schedules/schedule-labels.ts';
import { assertSidecarNotScaled, assertSidecarRelations } from '../sidecars/sidecar-checks.ts';
import { wakeFields } from '../sleep/sleep-groups.ts';
import { assertPluginVolumesNamed } from './plugin-volumes.ts';
import { resolveServiceSpec } from './service-spec.ts';

/**
 * Creates a service. Networks, secrets and configs may be referenced by name. The control loops then allocate its
 * addresses and ports and create its tasks.
 * @throws SwarmError `invalid_argument`, `not_found` (a network), `name_conflict`, `failed_precondition` (no ingress
 * network).
 */
export function createService(
  tx: WriteTx,
  spec: ServiceSpec,
  env: ControlEnv,
  isStackDeploy = false,
): Service {
  assertDomainsFree(tx, spec, { isStackDeploy });
  freeRetainedPorts(tx, spec);
  const resolved = resolveServiceSpec(tx, withDefaultLimits(tx, spec));
  assertAccessLists(tx, resolved, { isStackDeploy });
  const specVersion = nextSpecVersion(tx);
  const declaredRestrictions = isStackDeploy ? undefined : declareRestrictions({}, 'client', spec);
  const created = tx.create('service', {
    id: env.newId(),
    spec: withAutoscaledReplicas(resolved, undefined),
    changedFrom: tx.logIndex,
    specVersion,
    hasSafeDefaults: true,
    ...newRun({ spec, specVersion }),
    ...(isJobMode(spec.mode) ? { jobIteration: 0 } : {}),
    ...scheduleField(tx, spec),
    ...stoppedField(tx, spec),
    ...(isInQuarantinedStack(tx, spec) ? { isQuarantined: true } : {}),
    ...trafficFields(tx, resolved),
    ...(declaredRestrictions && { declaredRestrictions }),
  });
  if (!isStackDeploy) {
    assertSidecarRelations(tx, created);
    assertNoBypass(tx, created.spec);
    assertPluginVolumesNamed(created.spec);
  }
  return created;
}

export interface UpdateServiceInput {
  /** ID, name or ID prefix. */
  readonly service: string;
  readonly spec: ServiceSpec;
  /** The version that the client last read. If absent, the update is unconditional. */
  readonly version?: number | undefined;
  /** If absent, the cluster changes the spec on its own, as for a new image or a rotated secret. */
  readonly origin?: UpdateOrigin | undefined;
  /** The replica count of `spec` is a manual scale. Otherwise an autoscaled service keeps its count. */
  readonly isScale?: boolean | undefined;
}

/**
 * Replaces a service's spec and keeps the old one as `previousSpec`. A change that needs new tasks starts a rolling
 * update, or a new run of a job that has no schedule. Resubmitting the same spec restarts a paused update, as in Swarm. Other changes apply
 * in place.
 * @throws SwarmError `not_found`, `version_conflict` "update out of sequence", `unimplemented` for a new name or mode
 * (as in Swarm), and the errors of {@link createService}.
 */
export function updateService(tx: WriteTx, input: UpdateServiceInput): Service {
  const { origin } = input;
  const [isStackDeploy, isRollback] = [isStackOrigin(origin), isRollbackOrigin(origin)];
  const stored = resolveService(tx, input.service);
  const { spec: requested, declaredRestrictions } = restrictionsAfter(stored, input.spec, origin);
  const service = { ...stored, declaredRestrictions };
  assertVersion(service, input.version);
  if (service.spec.mode.type !== requested.mode.type) {
    throw new SwarmError('unimplemented', 'service mode change is not allowed');
  }
  if (service.spec.name !== requested.name) {
    throw new SwarmError('unimplemented', 'renaming services is not supported');
  }
  assertDomainsFree(tx, requested, { ownId: service.id, isStackDeploy });
  freeRetainedPorts(tx, requested);
  const withCount = input.isScale === true ? withManualReplicas : withAutoscaledReplicas;
  const limited = isRollback ? requested : withDefaultLimits(tx, requested, service.spec);
  const spec = withCount(resolveServiceSpec(tx, limited, service.id, isRollback), service.spec);
  assertAccessLists(tx, spec, { ownId: service.id, isStackDeploy });
  const record = origin === 'rollback' ? rollbackRecord(service, spec) : {};
  if (isRollback) {
    admissionNotes(tx).isRollback = true;
  } else {
    assertTargetsListen(tx, service, spec);
  }
  const isDeploy = isDeployOf(service.spec, spec, origin);
  if (isDeploy && !isStackDeploy) {
    assertNoBypass(tx, spec);
    assertPluginVolumesNamed(spec);
  }
  const updated = replaceSpec(
    tx,
    {
      ...withTrafficFields(tx, service, spec, isRollback),
      ...record,
      ...(isDeploy ? { hasSafeDefaults: true } : {}),
    },
    isRollback ? spec : specForRetry(service, spec),
    origin,
  );
  if (!isStackDeploy) {
    assertSidecarRelations(tx, updated);
    assertSidecarNotScaled(tx, isRollback ? spec : requested, service.spec);
  }
  return origin === 'rollback' && isMigration(tx, updated) ? skipRun(tx, updated, service) : updated;
}

export function startedStatus(startedAtMs: number, isRollback: boolean): UpdateStatus {
  return isRollback
    ? { state: 'updating', startedAtMs, message: 'rollback in progress', isRevisionRollback: true }
    : { state: 'updating', startedAtMs, message: 'update in progress' };
}

function replaceSpec(
  tx: WriteTx,
  service: Service,
  spec: ServiceSpec,
  origin: UpdateOrigin | undefined,
): Service {
  const isRollback = isRollbackOrigin(origin);
  assertStaysInStack(service, spec);
  const change = specChange(service.spec, spec);
  const { updateStatus: _status, waitingFor: _stale, ...rest } = service;
  const isNewRun = isJobMode(spec.mode) && change !== 'in-place';
  const isRollout =
    !isJobMode(spec.mode) &&
    (change === 'none' ? isRetryable(service) : change === 'replace' || displacesTasks(tx, service, spec));
  // An in-place change preserves a running or paused rollout.
  const unfinished = isUpdateUnfinished(service) && !isJobMode(spec.mode) ? service.updateStatus : undefined;
  const specVersion = isRollout || isNewRun ? nextSpecVersion(tx, service) : service.specVersion;
  const digests = (isRollout || isNewRun) && !isRollback ? digestsForRelease(tx, service, spec) : {};
  const next: Service = defined({
    ...rest,
    ...wakeFields(service, tx.nowMs),
    ...afterChange(tx, service, { spec, specVersion }),
    ...heldJobFields(tx, service, { spec, specVersion }, origin),
    ...runAfterChange(
      service,
      { spec, specVersion, ...digests },
      { isRollback, isRestart: origin === 'restart' },
    ),
    changedFrom: service.version,
    spec,
    previousSpec: service.spec,
    previousSpecVersion: service.specVersion,
    specVersion,
    ...jobFields(tx, service, spec, isNewRun),
    ...digests,
    updateStatus: isRollout ? startedStatus(tx.nowMs, isRollback) : unfinished,
  });
  const updated = tx.update('service', isRollout ? withStrategy(tx, service, next, isRollback) : next);
  pruneServiceCredentials(tx, service.id, retainedSpecs(updated));
  return updated;
}

/** A rollback is never staged. */
const withStrategy = (tx: WriteTx, before: Service, after: Service, isRollback: boolean): Service =>
  isRollback ? withSwitchBack(tx, before, after) : withStage(before, after, tx.nowMs);

/** A change never starts a run of a scheduled job. Its next task gets the new spec. */
function jobFields(
  tx: WriteTx,
  service: Service,
  spec: ServiceSpec,
  isNewRun: boolean,
): Pick<Service, 'schedule' | 'jobIteration'> {
  const field = scheduleField(tx, spec, service);
  return isNewRun && field.schedule === undefined ? { jobIteration: (service.jobIteration ?? 0) + 1 } : field;
}

/**
 * Whether deploying the same spec again starts a new rollout. A rolled-back dependency blocks only older rollouts, and
 * the wait for a failed one must not count toward the deadline of the next attempt.
 */
export function isRetryable(service: Service): boolean {
  const cause = service.waitingFor?.failure?.cause;
  return (
    isUpdatePaused(service) ||
    blockingPreStart(service)?.state === 'failed' ||
    cause === 'rolledBack' ||
    (cause !== undefined && isUpdating(service))
  );
}

/** Whether new placement rules exclude tasks that serve, or replace rules that are still being rolled out. */
function displacesTasks(tx: WriteTx, service: Service, spec: ServiceSpec): boolean {
  if (hasSamePlacement(service.spec, spec)) {
    return false;
  }
  if (isUpdateUnfinished(service) || service.lastGood !== undefined) {
    return true;
  }
  const tasks = tx.tasksByService(service.id).filter(isActive);
  const nodes = tasks.flatMap(({ nodeId = '' }) => tx.get('node', nodeId) ?? []);
  // Without a task on a node, nothing shows that the new rules can be met.
  const isDisplacing =
    nodes.length === 0 ||
    nodes.some((node) => !matchesPlacement(node, spec.task)) ||
    tasksOverNodeLimit({ ...service, spec }, slotsByNumber(tasks)).size > 0;
  return isDisplacing && servingRevision(tx, service) !== undefined;
}

export interface RollbackInput extends ServiceTarget {
  /** See `rollbackTarget`. */
  readonly to?: 'good' | 'previous' | undefined;
}

/**
 * Restores the last revision that served, using the rollback policy. A job without a schedule starts a new run,
 * unless another service waits for it.
 * @throws SwarmError `failed_precondition` "service web does not have a previous spec".
 */
export function rollbackService(tx: WriteTx, input: RollbackInput): Service {
  const service = resolveService(tx, input.service);
  assertVersion(service, input.version);
  const target = rollbackTarget(service, input.to);
  if (target === undefined) {
    const remedy = service.previousSpec === undefined ? '' : ' that has run; deploy a corrected spec instead';
    throw new SwarmError(
      'failed_precondition',
      `service ${input.service} does not have a previous spec${remedy}`,
    );
  }
  Object.assign(admissionNotes(tx), { isRollback: true, isExempt: target.spec === reservedSpecOf(service) });
  const { spec: restricted, declaredRestrictions } = restrictedRollback(service, target.spec);
  const before = withAutoscaledReplicas(restricted, service.spec);
  // The rollback of a migration is not kept as drift: deploying its release again must run it.
  const isSkipped = isMigration(tx, service);
  const spec = resolveServiceSpec(
    tx,
    isSkipped ? before : withFileDigestOf(service.spec, before),
    service.id,
  );
  assertDomainsFree(tx, spec, { ownId: service.id });
  assertAccessLists(tx, spec, { ownId: service.id });
  assertStaysInStack(service, spec);
  const { updateStatus: _status, waitingFor: _stale, ...rest } = withTrafficFields(tx, service, spec, true);
  const updateStatus = {
    state: 'rollback_started',
    startedAtMs: tx.nowMs,
    message: 'manually requested rollback',
  } as const;
  const specVersion = nextSpecVersion(tx, service);
  const next: Service = defined({
    ...rest,
    ...wakeFields(service, tx.nowMs),
    ...afterChange(tx, service, { spec, specVersion }),
    declaredRestrictions,
    ...rollbackRecord(service, spec),
    ...runAfterChange(service, { spec, specVersion }, { isRollback: true }),
    changedFrom: service.version,
    spec,
    specVersion,
    previousSpec: service.spec,
    previousSpecVersion: service.specVersion,
    ...(isJobMode(spec.mode) ? jobFields(tx, service, spec, true) : { updateStatus }),
  });
  const restored = tx.update('service', withSwitchBack(tx, service, next));
  assertSidecarRelations(tx, restored);
  return isSkipped ? skipRun(tx, restored, service) : restored;
}

/** Returns the same spec object if it already has this image. */
export function withImage(spec: ServiceSpec, image: string): ServiceSpec {
  const { task } = spec;
  return image === task.container.image
    ? spec
    : { ...spec, task: { ...task, container: { ...task.container, image } } };
}

/**
 * Keeps the current file digest, so that redeploying the same file preserves a manual rollback. An automatic rollback
 * restores the old digest, so a redeploy retries the update.
 */
function withFileDigestOf({ labels }: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  const digest = labels?.[FILE_DIGEST_LABEL];
  return digest === undefined ? spec : { ...spec, labels: { ...spec.labels, [FILE_DIGEST_LABEL]: digest } };
}

/**
 * Sets the number of replicas of a replicated service (of completions, for a replicated job).
 * @throws SwarmError `invalid_argument` for global services, and for a count outside the autoscaling range.
 */
export function scaleService(tx: WriteTx, input: ServiceTarget & { readonly replicas: number }): Service {
  const service = resolveService(tx, input.service);
  const { mode } = service.spec;
  if (mode.type !== 'replicated' && mode.type !== 'replicated-job') {
    throw new SwarmError('invalid_argument', 'scale can only be used with replicated or replicated-job mode');
  }
  const next =
    mode.type === 'replicated'
      ? { ...mode, replicas: input.replicas }
      : { ...mode, totalCompletions: input.replicas };
  return updateService(tx, { ...input, spec: { ...service.spec, mode: next }, isScale: true });
}

/** Replaces every task according to the update policy, like `docker service update --force`. */
export function restartService(tx: WriteTx, input: ServiceTarget): Service {
  const service = resolveService(tx, input.service);
  const task = { ...service.spec.task, forceUpdate: nextCount(service.spec.task.forceUpdate) };
  const restarted = updateService(tx, { ...input, spec: { ...service.spec, task }, origin: 'restart' });
  return keepMigratedImage(tx, service, restarted);
}

/**
 * Marks a service for deletion, which releases its name and ports immediately. The object is deleted with its last
 * task. Returns the service as it was.
 */
export function removeService(tx: WriteTx, ref: string): Service {
  const service = resolveService(tx, ref);
  tx.update('service', { ...service, pendingDelete: true });
  pruneServiceCredentials(tx, service.id);
  if (service.webhookId !== undefined) {
    tx.remove('serviceWebhook', service.webhookId);
  }
  return service;
}
