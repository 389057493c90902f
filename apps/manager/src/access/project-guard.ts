import { SwarmError } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  retainedSpecs,
  sidecarTargetOf,
  type Secret,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { VAULT_LABEL } from '@skep/model/vault';
import {
  KIND_TITLES,
  canSee,
  canSeeOwner,
  hasProjects,
  isBeingSeeded,
  ownershipOf,
  projectOf,
  titleOf,
  visibleState,
  type Kind,
  type ReadTx,
  type WriteTx,
} from '@skep/store';

import { grantsOf } from './authorization.ts';
import type { Principal } from './principal.ts';

interface Change {
  readonly kind: Kind;
  readonly base: unknown;
  readonly next: unknown;
}

/** These follow from the change of a service or stack, which is checked itself. */
const DERIVED_KINDS: ReadonlySet<Kind> = new Set(['task', 'login', 'deployment']);

/** A new service takes a port that another one has stopped publishing. The other one's spec does not change. */
function isPortRelease(kind: Kind, before: unknown, after: unknown): boolean {
  const [old, updated] = [before, after] as (Service | undefined)[];
  return kind === 'service' && old?.spec === updated?.spec && old?.endpoint !== updated?.endpoint;
}

/**
 * Rejects a transaction that changes an object outside the caller's project, or outside the stack of their token. The
 * API has already resolved the names of the request; this check also covers what a change does indirectly.
 * @throws SwarmError `permission_denied`.
 */
export function assertChangesInScope(tx: WriteTx, principal: Principal): void {
  const { stack, clusterRole } = grantsOf(tx, principal);
  if (clusterRole === 'admin' || (stack === undefined && !hasProjects(tx))) {
    return;
  }
  const project = principal.project ?? DEFAULT_PROJECT;
  const own = visibleState(tx, { projects: new Set([project]), stack });
  for (const change of tx.changes()) {
    const { kind, base: before, next: after } = change;
    for (const object of guardedVersions(kind, before, after)) {
      const ownership = object && ownershipOf(tx, kind, object);
      if (object === undefined || ownership === undefined) {
        continue;
      }
      if (projectOf(tx, ownership.name) !== project) {
        throw new SwarmError(
          'permission_denied',
          `the request would change a ${KIND_TITLES[kind]} outside project ${project}`,
        );
      }
      if (!canSeeOwner(own, ownership)) {
        throw stackLimitError(principal, stack, `change ${KIND_TITLES[kind]} ${titleOf(kind, object)}`);
      }
    }
    assertNoSeedAccess(tx, principal, change);
    const added = stack === undefined ? undefined : addedByChange(tx, own, change);
    if (added !== undefined) {
      throw stackLimitError(principal, stack, `add ${added} to it`);
    }
  }
}

/** Only Skep itself, as a confined principal, changes or uses a preview that is being seeded. */
function assertNoSeedAccess(tx: ReadTx, { isConfined }: Principal, { kind, base, next }: Change): void {
  if (isConfined === true || kind !== 'service' || isPortRelease(kind, base, next)) {
    return;
  }
  const { name, task } = ((next ?? base) as Service).spec;
  const seeded = [
    name,
    sidecarTargetOf(task) ?? '',
    ...(task.container.mounts ?? []).map(({ source = '' }) => source),
    ...(task.networks ?? []).map(({ target }) => tx.get('network', target)?.spec.name ?? ''),
  ].find((each) => isBeingSeeded(tx, each));
  if (seeded !== undefined) {
    throw new SwarmError(
      'permission_denied',
      `${seeded} belongs to a preview that has the original data until its scrub ends; try again after that`,
    );
  }
}

function addedByChange(tx: WriteTx, own: ReadTx, { kind, base, next }: Change): string | undefined {
  if (kind === 'service' && next !== undefined) {
    return addedReference(tx, own, base as Service | undefined, (next as Service).spec);
  }
  const reference = kind === 'secret' ? (next as Secret | undefined)?.spec.labels?.[VAULT_LABEL] : undefined;
  return reference === undefined ||
    storedSecrets(tx, own).some(({ spec }) => spec.labels?.[VAULT_LABEL] === reference)
    ? undefined
    : `the Vault value ${reference}`;
}

/** Returns the secrets that a caller had before the transaction. */
function storedSecrets(tx: WriteTx, own: ReadTx): Secret[] {
  const changes = [...tx.changes()].filter(({ kind }) => kind === 'secret');
  const changed = new Set(changes.map(({ next }) => next?.id));
  return [
    ...own.list('secret').filter(({ id }) => !changed.has(id)),
    ...changes.flatMap(({ base }) => (base as Secret | undefined) ?? []),
  ];
}

function stackLimitError({ name }: Principal, stack: string | undefined, what: string): SwarmError {
  return new SwarmError(
    'permission_denied',
    `the token ${name} is limited to stack ${stack ?? ''}, so it cannot ${what}; ask a deployer of the project to make this change once`,
  );
}

/** Describes what a spec uses outside its stack, such as "secret db_password". */
function outsideReferences(
  tx: ReadTx,
  own: ReadTx,
  { task: { container, networks = [] } }: ServiceSpec,
): string[] {
  const { secrets = [], configs = [], mounts = [] } = container;
  const objects = [
    ...secrets.map(({ secretId }) => ['secret', secretId] as const),
    ...configs.map(({ configId }) => ['config', configId] as const),
    ...networks.map(({ target }) => ['network', target] as const),
  ].flatMap(([kind, id]) => {
    const object = own.get(kind, id) === undefined ? tx.get(kind, id) : undefined;
    return object === undefined ? [] : `${kind} ${ownershipOf(tx, kind, object)?.name ?? id}`;
  });
  const isOwnVolume = (name: string): boolean =>
    canSee(own, name) &&
    tx
      .list('volume')
      .every(
        (copy) =>
          copy.name !== name || (copy.users ?? []).every(({ service }) => isOwnOrGone(tx, own, service)),
      );
  const volumes = mounts.flatMap(({ type, source = '' }) =>
    type === 'volume' && source !== '' && !isOwnVolume(source) ? `volume ${source}` : [],
  );
  return [...objects, ...volumes];
}

const isOwnOrGone = (tx: ReadTx, own: ReadTx, service: string): boolean =>
  tx.byName('service', service) === undefined || own.byName('service', service) !== undefined;

/** A token for one stack keeps what the stack already uses. Otherwise it could read any secret or volume of the project. */
function addedReference(
  tx: WriteTx,
  own: ReadTx,
  before: Service | undefined,
  spec: ServiceSpec,
): string | undefined {
  const wanted = outsideReferences(tx, own, spec);
  if (wanted.length === 0) {
    return undefined;
  }
  const earlier = new Map(
    [...tx.changes()].flatMap(({ kind, base, next }) =>
      kind === 'service' ? [[(next ?? base)?.id, base as Service | undefined] as const] : [],
    ),
  );
  const siblings = own
    .list('service')
    .flatMap((service) => (earlier.has(service.id) ? (earlier.get(service.id) ?? []) : service));
  const used = [...siblings, ...(before === undefined ? [] : [before])]
    .filter((service) => service.spec.labels?.[STACK_LABEL] === spec.labels?.[STACK_LABEL])
    .flatMap(retainedSpecs)
    .flatMap((each) => outsideReferences(tx, own, each));
  return wanted.find((reference) => !used.includes(reference));
}

/** Returns the versions of a changed object that must be in the caller's scope. */
function guardedVersions<T>(kind: Kind, before: T, after: T): readonly T[] {
  return DERIVED_KINDS.has(kind) || isPortRelease(kind, before, after) ? [] : [before, after];
}
