import { SwarmError, defined, runSteps } from '@skep/kernel';
import {
  STACK_LABEL,
  isSidecar,
  sidecarTargetOf,
  type ConfigSpec,
  type NetworkSpec,
  type SecretSpec,
  type Service,
  type ServiceSpec,
  type Stack,
  type StackSnapshot,
  type StackGit,
} from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { ENTRY_CHANGES_MAX, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { admissionNotes } from '../../placement/quota/notes.ts';
import { reservedRevisionOf } from '../../placement/quota/usage.ts';
import { createNetwork } from '../networks/network.ts';
import { objectIdsOf } from '../references/retained-objects.ts';
import { nextReleases } from '../releases/stack-releases.ts';
import { assertAccessEntries, countAccessEntries } from '../routes/access-entries.ts';
import { servicesByRestrictedDomain } from '../routes/restrictions.ts';
import { assertNoBypass, assertStackDomains } from '../routes/service-routes.ts';
import { assertPluginVolumesNamed } from '../services/plugin-volumes.ts';
import { removeService } from '../services/service.ts';
import { assertSidecarRelations } from '../sidecars/sidecar-checks.ts';
import { displacedServices, servicesToDefer } from './deferred-removal.ts';
import { copiesOf } from './stack-copies.ts';
import { gitOfRevision } from './stack-git.ts';
import { deployPayload, deploySecret, withoutExistingData, type StackPayload } from './stack-payloads.ts';
import { objectsOfStack, prune, removalOf, settleRelease } from './stack-prune.ts';
import { secretsKeptWithData } from './stack-secrets.ts';
import {
  deployService,
  withServiceContext,
  stampFileDigests,
  type StackChange,
  type StackRollback,
} from './stack-service.ts';

export { STACK_LABEL, objectsOfStack, type StackPayload };

export interface DeployStackInput {
  readonly name: string;
  /** All objects already have the stack's label and name prefix. */
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly StackPayload<SecretSpec>[];
  readonly configs: readonly StackPayload<ConfigSpec>[];
  readonly services: readonly ServiceSpec[];
  /** Images pinned to a digest, by service name. */
  readonly images?: ReadonlyMap<string, string>;
  /** Names of the services whose restart policy defaults to `on-failure`. */
  readonly oneShotCandidates?: readonly string[];
  /** IDs by name of the services that earlier batches of this deploy changed. They are skipped. */
  readonly deployed?: ReadonlyMap<string, string>;
  /** Removes services, and secrets, configs and networks no longer used, that are not in the input. */
  readonly prune?: boolean;
  /** Reverts manual changes even in services whose definition is unchanged since the last deploy. */
  readonly isReset?: boolean;
  /** The earlier revision of the stack that the input restores. Its jobs and one-shot services do not run. */
  readonly toRevision?: number | undefined;
  readonly failureAction?: Stack['failureAction'];
  /** Set for a plan. Existing secrets are not compared with the given data, so a plan cannot be used to guess them. */
  readonly isBlind?: boolean;
  /** The Compose file and its variables, with secrets removed. */
  readonly source?: string;
  readonly variables?: Readonly<Record<string, string>>;
  /** See StackSnapshot. */
  readonly packed?: string;
  readonly deployedBy: string;
  readonly message?: string;
  /** The Git sync settings. If absent, the stack keeps its current ones. */
  readonly git?: StackGit;
}

export interface DeployStackResult {
  readonly stack: Stack;
  readonly changes: readonly StackChange[];
}

/**
 * Creates or updates all objects of a stack, and records a new revision. For a deploy that exceeds one Raft entry, call
 * {@link deployStackBatch} first until it returns no changes.
 * @throws SwarmError the errors of the commands for the individual objects.
 */
export function deployStack(tx: WriteTx, input: DeployStackInput, env: ControlEnv): DeployStackResult {
  return runSteps(deployStackInSteps(tx, input, env));
}

/** Like {@link deployStack}, and yields after each object. */
export function* deployStackInSteps(
  tx: WriteTx,
  input: DeployStackInput,
  env: ControlEnv,
): Generator<StackChange, DeployStackResult, undefined> {
  const changes: StackChange[] = [];
  for (const change of deployObjects(tx, input, env)) {
    changes.push(change);
    yield change;
  }
  // A new version of a secret or config writes two objects.
  const written = 2 * changes.filter(({ op }) => op !== 'none').length;
  stampFileDigests(tx, servicesToDeploy(input), CHANGES_MAX - written);
  const deferredIds = changes.filter(({ isDeferred }) => isDeferred === true).map(({ id }) => id);
  return { stack: putStack(tx, { ...input, deferredIds, payloads: payloadIds(changes) }, env), changes };
}

/**
 * Makes the next `limit` changes of a deploy and returns them. Objects come before the services that use them, so the state
 * after each batch is valid. Deploying the same input again completes an interrupted deploy.
 */
export function deployStackBatch(
  tx: WriteTx,
  input: DeployStackInput & { readonly limit: number },
  env: ControlEnv,
): StackChange[] {
  const changes = takeChanges(deployObjects(tx, input, env), input.limit);
  const stack = tx.byName('stack', input.name);
  if (stack !== undefined && changes.length > 0) {
    tx.update('stack', {
      ...stack,
      deployedAtMs: stack.deployedAtMs ?? stack.updatedAtMs,
      incompleteDeploy: { replaced: [...replacedPayloads(stack, changes)] },
    });
  }
  return changes;
}

/** Runs `steps` until `limit` objects have changed. The remaining steps do not run. */
function takeChanges(steps: Iterable<StackChange>, limit: number): StackChange[] {
  const changes: StackChange[] = [];
  for (const change of steps) {
    if (change.op !== 'none' && change.isDeferred !== true && changes.push(change) === limit) {
      break;
    }
  }
  return changes;
}

/** Deploys one object per step of the iteration. */
function* deployObjects(tx: WriteTx, input: DeployStackInput, env: ControlEnv): Generator<StackChange> {
  const changes: StackChange[] = [];
  const accessEntries = countAccessEntries(tx);
  const track = (change: StackChange): StackChange => {
    changes.push(change);
    return change;
  };
  const rollback = rollbackOf(tx, input);
  const stored = tx.byName('stack', input.name);
  if (stored !== undefined) {
    settleRelease(tx, stored);
  }
  noteRollback(tx, input);
  const before = new Map(objectsOfStack(tx, input.name).services.map((service) => [service.id, service]));
  for (const spec of input.networks) {
    yield track(deployNetwork(tx, spec, env));
  }
  for (const secret of input.secrets) {
    const payload = input.isBlind === true ? withoutExistingData(tx, secret) : secret;
    yield track(deploySecret(tx, { payload, input, env }));
  }
  for (const payload of input.configs) {
    yield track(deployPayload(tx, 'config', { payload, input, env }));
  }
  const replaced = replacedPayloads(tx.byName('stack', input.name), changes);
  const restricted = servicesByRestrictedDomain(before.values());
  const options = { isReset: input.isReset === true, rollback, replaced, restricted, env };
  for (const { id } of displacedServices(tx, droppedServices(tx, input), input.services)) {
    yield removalOf(removeService(tx, id));
  }
  for (const spec of servicesToDeploy(input)) {
    const image = input.images?.get(spec.name) ?? spec.task.container.image;
    const mayRunOnce = input.oneShotCandidates?.includes(spec.name) === true;
    yield track(
      withServiceContext(spec.name, () => deployService(tx, spec, { ...options, image, mayRunOnce })),
    );
  }
  if (input.prune === true) {
    const kept = [...changes.map(({ id }) => id), ...(input.deployed?.values() ?? []), ...usedIds(tx, input)];
    for (const service of deferredServices(tx, input, before)) {
      kept.push(service.id, ...objectIdsOf(service.spec));
      yield { ...removalOf(service), isDeferred: true };
    }
    yield* prune(tx, input.name, new Set(kept));
  }
  const dropped = droppedServices(tx, input);
  const leaving = new Set(dropped.map(({ spec }) => spec.name));
  for (const service of input.services.flatMap(({ name }) => tx.byName('service', name) ?? [])) {
    withServiceContext(service.spec.name, () => {
      assertSidecarRelations(tx, service);
      if (rollback === undefined) {
        assertNoBypass(tx, service.spec, leaving);
        assertPluginVolumesNamed(service.spec);
      }
    });
  }
  assertStackDomains(tx, input.name, dropped);
  assertAccessEntries(accessEntries, countAccessEntries(tx));
}

/** The quota applies to a rollback, unless it restores the revision that is reserved for an unproven release. */
function noteRollback(tx: WriteTx, { name, toRevision, isReset }: DeployStackInput): void {
  const stack = tx.byName('stack', name);
  if (stack !== undefined && toRevision !== undefined) {
    const notes = admissionNotes(tx);
    notes.isRollback = true;
    // A reset also undoes the manual changes of other services, for which nothing is reserved.
    notes.isExempt ||= isReset !== true && reservedRevisionOf(stack)?.revision === toRevision;
  }
}

function rollbackOf(tx: ReadTx, { name, toRevision, services }: DeployStackInput): StackRollback | undefined {
  const good = tx.byName('stack', name)?.releases.good.find(({ revision }) => revision === toRevision);
  return toRevision === undefined
    ? undefined
    : { specs: services, served: new Map(good?.services.map((each) => [each.name, each])) };
}

/** Returns the services that the deploy removes. */
function droppedServices(tx: ReadTx, input: DeployStackInput): Service[] {
  const kept = new Set(input.services.map(({ name }) => tx.byName('service', name)?.id));
  return input.prune === true
    ? objectsOfStack(tx, input.name).services.filter(({ id }) => !kept.has(id))
    : [];
}

/** Only a deploy that starts tasks begins a deferral, and only a deployment record ends it. */
function deferredServices(
  tx: WriteTx,
  input: DeployStackInput,
  before: ReadonlyMap<string, Service>,
): Service[] {
  const rollouts = input.services
    .flatMap(({ name }) => tx.byName('service', name) ?? [])
    .map((after) => ({ before: before.get(after.id), after }));
  const isRelease =
    (input.deployed?.size ?? 0) > 0 ||
    rollouts.some((each) => each.before?.specVersion !== each.after.specVersion);
  const { deferredIds = [] } = tx.byName('stack', input.name)?.releases ?? {};
  // The new tasks of a target would wait for a dropped sidecar, whose ports they may need.
  const hasKeptTarget = ({ spec }: Service): boolean =>
    input.services.some(({ name }) => name === sidecarTargetOf(spec.task));
  const dropped = droppedServices(tx, input)
    .filter((service) => !hasKeptTarget(service))
    .filter(({ id }) => isRelease || deferredIds.includes(id));
  return tx.cluster()?.startFirst === true ? servicesToDefer(tx, dropped, rollouts) : [];
}

/** Returns the objects that the services use. One with the stack's label can be `external` in the Compose file. */
function usedIds(tx: ReadTx, { services }: DeployStackInput): string[] {
  return services.flatMap(({ name }) => {
    const service = tx.byName('service', name);
    return service === undefined ? [] : objectIdsOf(service.spec);
  });
}

/** Sidecars come first: a target from an earlier batch would be placed without their requirements. */
function servicesToDeploy({ services, deployed }: DeployStackInput): ServiceSpec[] {
  return services
    .filter(({ name }) => deployed?.has(name) !== true)
    .sort((a, b) => Number(isSidecar(b)) - Number(isSidecar(a)));
}

function replacedPayloads(stack: Stack | undefined, changes: readonly StackChange[]): Set<string> {
  const replaced = changes.filter(({ op }) => op === 'replace').map(({ kind, name }) => `${kind}/${name}`);
  return new Set([...(stack?.incompleteDeploy?.replaced ?? []), ...replaced]);
}

function payloadIds(changes: readonly StackChange[]): Readonly<Record<string, string>> {
  const present = changes.filter(
    ({ kind, op }) => (kind === 'secret' || kind === 'config') && op !== 'remove',
  );
  return Object.fromEntries(present.map(({ kind, name, id }) => [`${kind}/${name}`, id]));
}

/** Two changes are reserved for the stack object and the deployment. */
const CHANGES_MAX = ENTRY_CHANGES_MAX - 2;

function deployNetwork(tx: WriteTx, spec: NetworkSpec, env: ControlEnv): StackChange {
  const existing = tx.byName('network', spec.name);
  if (
    existing !== undefined &&
    isEncryptedNetwork(spec.driverOpts) &&
    !isEncryptedNetwork(existing.spec.driverOpts)
  ) {
    throw new SwarmError(
      'failed_precondition',
      `network ${spec.name} exists without encryption, and a deploy cannot change that; give the network a new name in the file, or remove the stack first`,
    );
  }
  const network = existing ?? createNetwork(tx, spec, env);
  return { kind: 'network', op: existing === undefined ? 'create' : 'none', id: network.id, name: spec.name };
}

export type PutStackInput = Pick<
  DeployStackInput,
  | 'name'
  | 'source'
  | 'variables'
  | 'packed'
  | 'deployedBy'
  | 'message'
  | 'git'
  | 'toRevision'
  | 'failureAction'
> & { readonly deferredIds?: readonly string[]; readonly payloads?: StackSnapshot['payloads'] };

/** Records a new revision of a stack without changing its objects. */
export function putStack(tx: WriteTx, input: PutStackInput, env: ControlEnv): Stack {
  const existing = tx.byName('stack', input.name);
  const revision = (existing?.revision ?? 0) + 1;
  const copies = copiesOf(existing, { ...input, revision }, existing?.releases.good);
  const releases = nextReleases(tx, existing?.releases, {
    ...input,
    revision,
    commitId: input.git?.commit.id,
  });
  const content = {
    name: input.name,
    revision,
    ...(copies === undefined ? {} : { copies }),
    releases,
    deployedAtMs: tx.nowMs,
    ...defined({ failureAction: input.failureAction, isQuarantined: existing?.isQuarantined }),
    deployedBy: input.deployedBy,
    ...(input.source === undefined ? {} : { source: input.source }),
    ...(input.variables === undefined ? {} : { variables: { ...input.variables } }),
    ...(input.message === undefined ? {} : { message: input.message }),
    ...gitOfRevision(tx, existing, input.git),
  };
  if (existing === undefined) {
    return tx.create('stack', { id: env.newId(), ...content });
  }
  const { id, version, createdAtMs, updatedAtMs } = existing;
  return tx.update('stack', { id, version, createdAtMs, updatedAtMs, ...content });
}

/**
 * Removes a stack and its objects in one entry. By default it keeps {@link secretsKeptWithData}.
 * @throws SwarmError `not_found` "Nothing found in stack: x" if neither the stack nor any of its objects exists;
 * `failed_precondition` or `invalid_argument` if another service or a standalone container uses one of its objects.
 */
export function removeStack(
  tx: WriteTx,
  name: string,
  keptIds: ReadonlySet<string> = secretsKeptWithData(tx, name),
): readonly StackChange[] {
  const stack = tx.byName('stack', name);
  // The stack goes first, because its good revisions hold its objects.
  if (stack !== undefined) {
    tx.remove('stack', stack.id, { version: stack.version });
  }
  const changes = [...prune(tx, name, keptIds, true)];
  if (stack === undefined && changes.length === 0) {
    throw new SwarmError('not_found', `Nothing found in stack: ${name}`);
  }
  return changes;
}

/** Removes the next `limit` objects of a stack, services first, and returns them. The stack itself stays. */
export function removeStackBatch(tx: WriteTx, name: string, limit: number): StackChange[] {
  const stack = tx.byName('stack', name);
  // Good revisions hold their objects, and an incomplete stack gets no new one.
  if (stack !== undefined && stack.releases.history.length > 0) {
    const incompleteDeploy = stack.incompleteDeploy ?? { replaced: [] };
    tx.update('stack', { ...stack, releases: { history: [], good: [] }, incompleteDeploy });
  }
  return takeChanges(prune(tx, name, secretsKeptWithData(tx, name), true), limit);
}
