import { SwarmError, defined, isDeepEqual, encodeCbor, sha256Hex, memoizeByObject } from '@skep/kernel';
import {
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  canonicalSpec,
  isSameSpec,
  isJobMode,
  type Service,
  type ServiceSpec,
  type GoodStackRevision,
} from '@skep/model';
import { effectiveRestartPolicy } from '@skep/model/defaults';
import type { WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { fallbackOf, runsOnce } from '../../core/revisions/revisions.ts';
import { isMigration, runStateOf, waitsForCompletion } from '../../core/revisions/run-state.ts';
import { skipRun } from '../../core/revisions/skipped-run.ts';
import { withTargetReplicas } from '../../core/tasks/sidecars.ts';
import { withDefaultLimits } from '../../placement/quota/default-limits.ts';
import { withAutoscaledReplicas } from '../autoscale/autoscale-policy.ts';
import { restoreImageDigest } from '../images/image-digests.ts';
import { followedVersion } from '../images/version-range.ts';
import { declareRestrictions, inheritRestrictions, keepRestrictions } from '../routes/restrictions.ts';
import { deferredDefaultsOf } from '../services/deferred-defaults.ts';
import { resolveServiceSpec } from '../services/service-spec.ts';
import { createService, isRetryable, updateService, withImage, startedStatus } from '../services/service.ts';

const DIGEST_LENGTH = 16;

/** What a deploy did (or, on a plan, would do) to one object. */
export interface StackChange {
  readonly kind: 'network' | 'secret' | 'config' | 'service';
  /** `replace`: a new version of a secret or config under the same name. */
  readonly op: 'create' | 'update' | 'replace' | 'none' | 'remove';
  readonly id: string;
  readonly name: string;
  /** Set for a service that may keep drift, such as a restriction: the spec from the file. */
  readonly desired?: ServiceSpec;
  /** The service keeps running, and is removed once the release is live. */
  readonly isDeferred?: boolean;
  /** The secret keeps the value of a manual rotation, and not that of the file. */
  readonly keepsRotation?: boolean;
}

/** The revision that a rollback restores. */
export interface StackRollback {
  readonly specs: readonly ServiceSpec[];
  /** Its services as they served, by name. Empty unless it is one of the stack's good revisions. */
  readonly served: ReadonlyMap<string, GoodStackRevision['services'][number]>;
}

interface ServiceDeploy {
  /** The file's image, pinned to a digest where needed. */
  readonly image: string;
  /** See DeployStackInput. */
  readonly isReset: boolean;
  readonly rollback?: StackRollback | undefined;
  /** The file sets no restart policy, and the service may be a one-shot. */
  readonly mayRunOnce: boolean;
  /** The secrets and configs whose data changed, as `config/name`. */
  readonly replaced: ReadonlySet<string>;
  /** The services of the stack before the deploy, by the domains that they restrict. */
  readonly restricted?: ReadonlyMap<string, Service>;
  readonly env: ControlEnv;
}

/**
 * Creates or updates a service from its Compose definition. If the definition is unchanged since the last deploy, later
 * manual changes (scale, restart, image) are preserved. New secret or config data and a new build of the image still
 * apply, and a paused update or a failed migration restarts.
 */
export function deployService(tx: WriteTx, spec: ServiceSpec, deploy: ServiceDeploy): StackChange {
  const { rollback } = deploy;
  const change =
    rollback === undefined ? applyDefinition(tx, spec, deploy) : rollBack(tx, spec, deploy, rollback);
  if (change.op !== 'none') {
    const service = resolveService(tx, change.id);
    const declaredRestrictions = declareRestrictions(service.declaredRestrictions, 'file', spec);
    if (!isDeepEqual(declaredRestrictions, service.declaredRestrictions)) {
      tx.patch('service', service.id, { declaredRestrictions });
    }
  }
  return change;
}

function rollBack(
  tx: WriteTx,
  spec: ServiceSpec,
  deploy: ServiceDeploy,
  rollback: StackRollback,
): StackChange {
  const existing = tx.byName('service', spec.name);
  const served = rollback.served.get(spec.name);
  const isOneShot = restoresOneShot(tx, spec, rollback);
  const change = applyDefinition(tx, spec, deploy);
  const service = (): Service => resolveService(tx, change.id);
  if (existing === undefined) {
    // Like the services that the rollback updates, it waits for no dependency and runs no `pre_start` step.
    const updateStatus = service().jobIteration === undefined ? startedStatus(tx.nowMs, true) : undefined;
    tx.patch('service', change.id, { updateStatus, preStart: undefined });
  }
  if (
    service().specVersion !== existing?.specVersion &&
    served?.digest !== undefined &&
    served.image === imageOf(service().spec)
  ) {
    restoreImageDigest(tx, service(), served.digest);
  }
  if (
    isOneShot &&
    (change.op !== 'none' || runStateOf(service(), tx.tasksByService(service().id)) === 'failed')
  ) {
    skipRun(tx, service());
  }
  return change;
}

function restoresOneShot(tx: WriteTx, spec: ServiceSpec, rollback: StackRollback): boolean {
  const existing = tx.byName('service', spec.name);
  return (
    isJobMode(spec.mode) ||
    rollback.specs.some((other) => waitsForCompletion(other, spec.name)) ||
    (rollback.served.get(spec.name)?.isOneShot ?? (existing !== undefined && runsOnce(tx, existing)))
  );
}

/** Returns the image reference with which a revision served, unless that was drift to another tag. */
function servedImage(spec: ServiceSpec, rollback: StackRollback | undefined): string | undefined {
  const { image } = rollback?.served.get(spec.name) ?? {};
  const [tag] = image?.split('@') ?? [];
  return tag === imageOf(spec) || tag === `${imageOf(spec)}:latest` ? image : undefined;
}

function applyDefinition(
  tx: WriteTx,
  spec: ServiceSpec,
  { image: resolved, isReset, rollback, mayRunOnce, replaced, restricted, env }: ServiceDeploy,
): StackChange {
  const image = servedImage(spec, rollback) ?? resolved;
  const existing = tx.byName('service', spec.name);
  const stamped = withDigest(mayRunOnce ? withDefaultRestart(spec, existing) : spec, fileDigest(spec));
  const origin = rollback === undefined ? 'file' : 'rollback';
  const withKept = (file: ServiceSpec): ServiceSpec => {
    const own = existing === undefined || isReset ? file : keepRestrictions(existing, file, origin);
    const kept = isReset ? own : inheritRestrictions(restricted ?? new Map(), own, origin);
    return kept === file ? file : withNewPayloads(kept, replaced);
  };
  if (existing === undefined) {
    const desired = withImage(stamped, image);
    const kept = withKept(desired);
    const { id } = createService(tx, kept, env, true);
    return { kind: 'service', op: 'create', id, name: spec.name, ...(kept === desired ? {} : { desired }) };
  }
  assertSameMode(existing, spec);
  const followed = isReset || rollback !== undefined ? undefined : followedVersion(existing.spec, spec);
  const declared = withForceUpdate(withImage(stamped, followed ?? image), existing);
  const fromFile = withAutoscaledReplicas(withDefaultLimits(tx, declared, existing.spec), existing.spec);
  const isUnchanged = isFromFile(existing.spec, spec) && !isReset;
  // A newer digest from a registry is drift, which a rollback keeps too.
  const build = resolved === imageOf(spec) ? resolved : image;
  // A rollback ends a separate update that is not good, which a deploy would retry.
  const { spec: drifted } = (rollback && fallbackOf(existing)) ?? existing;
  const target = isUnchanged
    ? withNewPayloads(
        withNewBuild(isFromFile(drifted, spec) ? drifted : existing.spec, spec, build),
        replaced,
      )
    : withKept(fromFile);
  return {
    kind: 'service',
    op: changeService(tx, existing, target, rollback !== undefined),
    id: existing.id,
    name: spec.name,
    ...(target === fromFile ? {} : { desired: withTargetReplicas(tx, fromFile) }),
  };
}

/** Extends Docker's message, which names no remedy. */
function assertSameMode({ spec: current }: Service, { name, mode }: ServiceSpec): void {
  if (current.mode.type !== mode.type) {
    throw new SwarmError(
      'unimplemented',
      `service mode change is not allowed (from ${current.mode.type} to ${mode.type}); run "swarm service rm ${name}", which keeps its named volumes, and deploy again`,
    );
  }
}

/** A new service is not restarted after exit code 0. One that is already restarted after any exit keeps that policy. */
function withDefaultRestart(spec: ServiceSpec, existing: Service | undefined): ServiceSpec {
  return existing !== undefined && effectiveRestartPolicy(existing.spec.task.restart).condition === 'any'
    ? spec
    : { ...spec, task: { ...spec.task, restart: { condition: 'on-failure' } } };
}

const imageOf = ({ task }: ServiceSpec): string => task.container.image;

/** Applies the new digest of the file's image, unless the service was manually switched to another image. */
function withNewBuild(current: ServiceSpec, file: ServiceSpec, image: string): ServiceSpec {
  const [name] = image.split('@');
  const isOfFile = imageOf(current) === imageOf(file) || imageOf(current).startsWith(`${name ?? ''}@`);
  return image !== imageOf(file) && isOfFile ? withImage(current, image) : current;
}

function changeService(
  tx: WriteTx,
  existing: Service,
  target: ServiceSpec,
  isRollback: boolean,
): 'none' | 'update' {
  const resolved =
    target === existing.spec ? target : resolveServiceSpec(tx, target, existing.id, isRollback);
  const hasFailedMigration =
    existing.jobIteration !== undefined &&
    runStateOf(existing, tx.tasksByService(existing.id)) === 'failed' &&
    isMigration(tx, existing);
  if (
    isRetryable(existing) ||
    hasFailedMigration ||
    !isSameSpec(withoutStamps(resolved), withoutStamps(existing.spec))
  ) {
    updateService(tx, {
      service: existing.id,
      spec: target,
      origin: isRollback ? 'stack-rollback' : 'stack-deploy',
    });
    return 'update';
  }
  if (!isRollback && deferredDefaultsOf(tx, existing).length > 0) {
    tx.patch('service', existing.id, { hasSafeDefaults: true });
    return 'update';
  }
  return 'none';
}

/**
 * Stamps the file digest, the data sources and the declared restrictions on up to `limit` services that match the file. The next deploy
 * stamps the rest. This is not a user change, so it leaves `previousSpec` alone.
 */
export function stampFileDigests(tx: WriteTx, specs: readonly ServiceSpec[], limit: number): void {
  let remaining = limit;
  for (const spec of specs) {
    const service = tx.byName('service', spec.name);
    const sources = sourcesIn(spec);
    const declaredRestrictions = declareRestrictions(service?.declaredRestrictions, 'file', spec);
    const isStamped = (current: Service): boolean =>
      isFromFile(current.spec, spec) &&
      (sources === undefined || sources === sourcesIn(current.spec)) &&
      isDeepEqual(current.declaredRestrictions, declaredRestrictions);
    if (remaining > 0 && service !== undefined && !isStamped(service)) {
      const labels = {
        ...service.spec.labels,
        ...(sources === undefined ? {} : { [DATA_SOURCES_LABEL]: sources }),
      };
      const stamped = withDigest({ ...service.spec, labels }, fileDigest(spec));
      tx.update('service', defined({ ...service, spec: stamped, declaredRestrictions }));
      remaining -= 1;
    }
  }
}

const sourcesIn = ({ labels }: ServiceSpec): string | undefined => labels?.[DATA_SOURCES_LABEL];
const digestIn = ({ labels }: ServiceSpec): string | undefined => labels?.[FILE_DIGEST_LABEL];

/** A deploy needs it up to three times. The spec still references secrets and configs by name, so new data does not change the digest. */
const fileDigest = memoizeByObject((spec: ServiceSpec) => digestOf(canonicalSpec(spec)));

const digestOf = (spec: ServiceSpec): string =>
  sha256Hex(encodeCbor(withoutStamps(spec))).slice(0, DIGEST_LENGTH);

/** Whether a service was last deployed from this file. The stored digest is that of the canonical spec, or of the spec as written. */
function isFromFile(current: ServiceSpec, file: ServiceSpec): boolean {
  const digest = digestIn(current);
  return digest === fileDigest(file) || digest === digestOf(file);
}

function withDigest(spec: ServiceSpec, digest: string): ServiceSpec {
  return { ...spec, labels: { ...spec.labels, [FILE_DIGEST_LABEL]: digest } };
}

/** These labels record a deploy. A change of them must not revert drift or run a job again. */
function withoutStamps(spec: ServiceSpec): ServiceSpec {
  const { [FILE_DIGEST_LABEL]: _digest, [DATA_SOURCES_LABEL]: _sources, ...labels } = spec.labels ?? {};
  return { ...spec, labels };
}

/** Preserves the counter of `service update --force`, which is not part of the file. */
function withForceUpdate(spec: ServiceSpec, { spec: current }: Service): ServiceSpec {
  const { forceUpdate } = current.task;
  return spec.task.forceUpdate === undefined && forceUpdate !== undefined
    ? { ...spec, task: { ...spec.task, forceUpdate } }
    : spec;
}

/** Clears the IDs of replaced secrets and configs, so that the references resolve to the new versions. */
function withNewPayloads(spec: ServiceSpec, replaced: ReadonlySet<string>): ServiceSpec {
  const { container } = spec.task;
  const { secrets, configs } = container;
  const isReplaced =
    secrets?.some(({ secretName }) => replaced.has(`secret/${secretName}`)) === true ||
    configs?.some(({ configName }) => replaced.has(`config/${configName}`)) === true;
  if (!isReplaced) {
    return spec;
  }
  const next = { ...container };
  if (secrets !== undefined) {
    next.secrets = secrets.map((one) =>
      replaced.has(`secret/${one.secretName}`) ? { ...one, secretId: '' } : one,
    );
  }
  if (configs !== undefined) {
    next.configs = configs.map((one) =>
      replaced.has(`config/${one.configName}`) ? { ...one, configId: '' } : one,
    );
  }
  return { ...spec, task: { ...spec.task, container: next } };
}

/** Runs a step of a deploy, and adds the service to the details of its error as `stackService`. */
export function withServiceContext<T>(name: string, step: () => T): T {
  try {
    return step();
  } catch (error) {
    if (!(error instanceof SwarmError)) {
      throw error;
    }
    const { code, message, temporary, fields, details } = error;
    throw new SwarmError(code, message, {
      cause: error,
      temporary,
      fields,
      details: { ...details, stackService: name },
    });
  }
}
