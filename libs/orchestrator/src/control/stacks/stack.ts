import { SwarmError, defined, isDeepEqual, runSteps } from '@skep/kernel';
import {
  STACK_LABEL,
  isEncryptedNetwork,
  type Config,
  type ConfigSpec,
  type Network,
  type NetworkSpec,
  type Secret,
  type SecretSpec,
  type Service,
  type ServiceSpec,
  type Stack,
  type StackSnapshot,
  type StackGit,
} from '@skep/model';
import { ENTRY_CHANGES_MAX, servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import { assertAccessEntries, countAccessEntries } from '../../routes/access-entries.ts';
import type { ControlEnv } from '../env.ts';
import { createNetwork, removeNetwork } from '../network.ts';
import { originalNameOf, liveTasksUsing, retirePayload } from '../payload-versions.ts';
import { createPayload, removePayload } from '../payload.ts';
import { objectIdsOf, retainedObjectIds } from '../retained-objects.ts';
import { assertStackDomains } from '../service-routes.ts';
import { removeService } from '../service.ts';
import { copiesOf } from './stack-copies.ts';
import { gitOfRevision } from './stack-git.ts';
import { deployService, withServiceContext, stampFileDigests, type StackChange } from './stack-service.ts';

export { STACK_LABEL };

export interface StackPayload<S> {
  readonly spec: S;
  /** If absent, the object must exist and keeps its data. */
  readonly data?: Uint8Array;
  /** ID of a previous version to restore, if it still exists. */
  readonly from?: string;
}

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
  /** The input is an earlier revision of the stack. */
  readonly isRollback?: boolean;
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
  return { stack: putStack(tx, { ...input, payloads: payloadIds(changes) }, env), changes };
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
    if (change.op !== 'none' && changes.push(change) === limit) {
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
  for (const spec of input.networks) {
    yield track(deployNetwork(tx, spec, env));
  }
  for (const secret of input.secrets) {
    const payload = input.isBlind === true ? withoutExistingData(tx, secret) : secret;
    yield track(deployPayload(tx, 'secret', { payload, input, env }));
  }
  for (const payload of input.configs) {
    yield track(deployPayload(tx, 'config', { payload, input, env }));
  }
  const replaced = replacedPayloads(tx.byName('stack', input.name), changes);
  const options = { isReset: input.isReset === true, isRollback: input.isRollback === true, replaced, env };
  for (const spec of servicesToDeploy(input)) {
    const image = input.images?.get(spec.name) ?? spec.task.container.image;
    const mayRunOnce = input.oneShotCandidates?.includes(spec.name) === true;
    yield track(
      withServiceContext(spec.name, () => deployService(tx, spec, { ...options, image, mayRunOnce })),
    );
  }
  if (input.prune === true) {
    const kept = [...changes.map(({ id }) => id), ...(input.deployed?.values() ?? []), ...usedIds(tx, input)];
    yield* prune(tx, input.name, new Set(kept));
  }
  assertStackDomains(tx, input.name);
  assertAccessEntries(tx, accessEntries, countAccessEntries(tx));
}

/** Returns the objects that the services use. One with the stack's label can be `external` in the Compose file. */
function usedIds(tx: ReadTx, { services }: DeployStackInput): string[] {
  return services.flatMap(({ name }) => {
    const service = tx.byName('service', name);
    return service === undefined ? [] : objectIdsOf(service.spec);
  });
}

function servicesToDeploy({ services, deployed }: DeployStackInput): ServiceSpec[] {
  return services.filter(({ name }) => deployed?.has(name) !== true);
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

function withoutExistingData(tx: ReadTx, payload: StackPayload<SecretSpec>): StackPayload<SecretSpec> {
  return tx.byName('secret', payload.spec.name) === undefined
    ? payload
    : defined({ spec: payload.spec, from: payload.from });
}

interface PayloadDeploy {
  readonly payload: StackPayload<SecretSpec>;
  readonly input: Pick<DeployStackInput, 'name'>;
  readonly env: ControlEnv;
}

function deployPayload(
  tx: WriteTx,
  kind: 'secret' | 'config',
  { payload, input, env }: PayloadDeploy,
): StackChange {
  const { spec, data, from } = payload;
  const { name } = spec;
  const create = (fields: { spec: SecretSpec; data: Uint8Array }): string =>
    createPayload(tx, kind, fields, env).id;
  const existing: Secret | Config | undefined = tx.byName(kind, name);
  const previous = from === undefined ? undefined : tx.get(kind, from);
  if (previous !== undefined && !isDeepEqual(previous.data, existing?.data)) {
    if (existing !== undefined) {
      assertOwnedByStack(kind, existing, input.name);
      retirePayload(tx, kind, existing);
    }
    tx.update(kind, { ...previous, spec });
    return { kind, op: 'replace', id: previous.id, name };
  }
  if (existing === undefined) {
    if (data === undefined) {
      throw new SwarmError(
        'not_found',
        `${kind} ${name} is marked as unchanged but does not exist; provide its data`,
        {
          details: { kind, name },
        },
      );
    }
    return { kind, op: 'create', id: create({ spec, data }), name };
  }
  const isSameData = data === undefined || isDeepEqual(existing.data, data);
  if (!isSameData || existing.spec.templating !== spec.templating) {
    assertOwnedByStack(kind, existing, input.name);
    retirePayload(tx, kind, existing);
    return { kind, op: 'replace', id: create({ spec, data: data ?? existing.data }), name };
  }
  if (isDeepEqual(existing.spec, spec)) {
    return { kind, op: 'none', id: existing.id, name };
  }
  tx.update(kind, { ...existing, spec });
  return { kind, op: 'update', id: existing.id, name };
}

/** Prevents a deploy from replacing an object that the stack does not own. */
function assertOwnedByStack(kind: 'secret' | 'config', { spec }: Secret | Config, stack: string): void {
  if (spec.labels?.[STACK_LABEL] !== stack) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} ${spec.name} already exists with different data and does not belong to this stack; use another name`,
      { details: { kind, name: spec.name } },
    );
  }
}

export function objectsOfStack(
  tx: ReadTx,
  name: string,
): { services: Service[]; networks: Network[]; secrets: Secret[]; configs: Config[] } {
  const isOwn = (object: {
    readonly spec: { readonly labels?: Readonly<Record<string, string>> | undefined };
  }) => object.spec.labels?.[STACK_LABEL] === name;
  return {
    services: tx.list('service').filter((service) => isOwn(service) && service.pendingDelete !== true),
    networks: tx.list('network').filter((network) => isOwn(network) && network.pendingDelete !== true),
    secrets: tx.list('secret').filter(isOwn),
    configs: tx.list('config').filter(isOwn),
  };
}

/**
 * Removes the stack's objects that are not in `keptIds`. Keeps those that a rollback needs, unless
 * `isRemoval`.
 */
function* prune(
  tx: WriteTx,
  name: string,
  keptIds: ReadonlySet<string>,
  isRemoval = false,
): Generator<StackChange> {
  const owned = objectsOfStack(tx, name);
  function* remove(
    kind: StackChange['kind'],
    objects: readonly (Service | Network | Secret | Config)[],
  ): Generator<StackChange> {
    for (const object of objects) {
      if (!keptIds.has(object.id)) {
        REMOVERS[kind](tx, object.id);
        yield { kind, op: 'remove', id: object.id, name: object.spec.name };
      }
    }
  }
  yield* remove('service', owned.services);
  const retained = isRemoval ? new Set() : retainedObjectIds(tx);
  const isRemovable =
    (kind: 'secret' | 'config') =>
    (payload: Secret | Config): boolean => {
      // The checks below scan all services and tasks, so skip them when they cannot matter.
      if (isRemoval || keptIds.has(payload.id)) {
        return true;
      }
      const isInUse = servicesReferencing(tx, kind, payload.id).length > 0;
      // Removing a current version that is in use fails below, with an error that names the service.
      return isInUse
        ? originalNameOf(payload) === undefined
        : !retained.has(payload.id) && liveTasksUsing(tx, kind, payload.id).length === 0;
    };
  yield* remove('secret', owned.secrets.filter(isRemovable('secret')));
  yield* remove('config', owned.configs.filter(isRemovable('config')));
  yield* remove(
    'network',
    owned.networks.filter(({ id }) => !retained.has(id)),
  );
}

const REMOVERS: Readonly<Record<StackChange['kind'], (tx: WriteTx, id: string) => unknown>> = {
  service: removeService,
  secret: (tx: WriteTx, ref: string) => removePayload(tx, 'secret', ref),
  config: (tx: WriteTx, ref: string) => removePayload(tx, 'config', ref),
  network: removeNetwork,
};

export type PutStackInput = Pick<
  DeployStackInput,
  'name' | 'source' | 'variables' | 'packed' | 'deployedBy' | 'message' | 'git'
> & { readonly payloads?: StackSnapshot['payloads'] };

/** Records a new revision of a stack without changing its objects. */
export function putStack(tx: WriteTx, input: PutStackInput, env: ControlEnv): Stack {
  const existing = tx.byName('stack', input.name);
  const revision = (existing?.revision ?? 0) + 1;
  const copies = copiesOf(existing, { ...input, revision });
  const content = {
    name: input.name,
    revision,
    ...(copies === undefined ? {} : { copies }),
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
 * Removes a stack and all its objects in one entry.
 * @throws SwarmError `not_found` "Nothing found in stack: x" if neither the stack nor any of its objects exists;
 * `failed_precondition` or `invalid_argument` if another service or a standalone container uses one of its objects.
 */
export function removeStack(tx: WriteTx, name: string): readonly StackChange[] {
  const stack = tx.byName('stack', name);
  const changes = [...prune(tx, name, new Set(), true)];
  if (stack === undefined && changes.length === 0) {
    throw new SwarmError('not_found', `Nothing found in stack: ${name}`);
  }
  if (stack !== undefined) {
    tx.remove('stack', stack.id, { version: stack.version });
  }
  return changes;
}

/** Removes the next `limit` objects of a stack, services first, and returns them. The stack itself stays. */
export function removeStackBatch(tx: WriteTx, name: string, limit: number): StackChange[] {
  return takeChanges(prune(tx, name, new Set(), true), limit);
}
