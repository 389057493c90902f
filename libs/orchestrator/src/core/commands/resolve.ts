import { SwarmError } from '@skep/kernel';
import {
  type ApiToken,
  type Cluster,
  type Config,
  type Network,
  type Node,
  type Secret,
  type Service,
  type Stack,
  type Task,
  type User,
} from '@skep/model';
import { KIND_TITLES, hasProjects, type Kind, type NamedKind, type ObjectOf, type ReadTx } from '@skep/store';

import type { PayloadKind } from './payload-versions.ts';

/**
 * Resolves a reference: a full ID, a unique name or a unique ID prefix. Objects that are pending deletion do not match.
 * The other `resolve` functions work the same way.
 * @throws SwarmError `not_found` "service web not found", or `invalid_argument` if the reference is ambiguous.
 */
export function resolveService(tx: ReadTx, ref: string): Service {
  return resolveNamed(tx, 'service', ref);
}

export function resolveNetwork(tx: ReadTx, ref: string): Network {
  return resolveNamed(tx, 'network', ref);
}

export function resolvePayload(tx: ReadTx, kind: PayloadKind, ref: string): Secret | Config {
  return resolveNamed(tx, kind, ref);
}

/** With projects, only the API resolves IDs: the name of a new stack must not match the ID of another project's stack. */
export function resolveStack(tx: ReadTx, ref: string): Stack {
  if (hasProjects(tx) && tx.byName('stack', ref) === undefined) {
    throw notFound('stack', ref);
  }
  return resolveNamed(tx, 'stack', ref);
}

export function resolveUser(tx: ReadTx, ref: string): User {
  return resolveNamed(tx, 'user', ref);
}

export function resolveTask(tx: ReadTx, ref: string): Task {
  return resolveById(tx, 'task', ref);
}

/** Resolves an ID, hostname or ID prefix. */
export function resolveNode(tx: ReadTx, ref: string): Node {
  return resolveNonUnique(tx, 'node', ref, (node) =>
    [node.spec.name, node.description?.hostname].includes(ref),
  );
}

export function resolveApiToken(tx: ReadTx, ref: string): ApiToken {
  return resolveNonUnique(
    tx,
    'apiToken',
    ref,
    ({ name, certificate }) => name === ref && certificate === undefined,
  );
}

/** Resolves a reference to a kind whose names are not unique. */
function resolveNonUnique<K extends Kind>(
  tx: ReadTx,
  kind: K,
  ref: string,
  isNamed: (object: ObjectOf[K]) => boolean,
): ObjectOf[K] {
  const exact = tx.get(kind, ref);
  if (exact !== undefined) {
    return exact;
  }
  const named = tx.list(kind).filter(isNamed);
  if (named.length === 1 && named[0] !== undefined) {
    return named[0];
  }
  if (named.length > 1) {
    throw ambiguous(kind, ref, named.length);
  }
  return resolveById(tx, kind, ref);
}

function resolveNamed<K extends NamedKind>(tx: ReadTx, kind: K, ref: string): ObjectOf[K] {
  const exact = tx.get(kind, ref);
  if (exact !== undefined && !isPendingDelete(exact)) {
    return exact;
  }
  return tx.byName(kind, ref) ?? resolveById(tx, kind, ref);
}

export function resolveById<K extends Kind>(tx: ReadTx, kind: K, ref: string): ObjectOf[K] {
  const found = ref === '' ? [] : tx.byIdPrefix(kind, ref, 3).filter((object) => !isPendingDelete(object));
  if (found.length > 1) {
    throw ambiguous(kind, ref, found.length);
  }
  const [object] = found;
  if (object === undefined) {
    throw notFound(kind, ref);
  }
  return object;
}

function isPendingDelete(object: ObjectOf[Kind]): boolean {
  return 'pendingDelete' in object && object.pendingDelete === true;
}

/** Builds Docker's "service web not found" error. */
export function notFound(kind: Kind, ref: string): SwarmError {
  return new SwarmError('not_found', `${KIND_TITLES[kind]} ${ref} not found`, { details: { kind, ref } });
}

function ambiguous(kind: Kind, ref: string, count: number): SwarmError {
  return new SwarmError(
    'invalid_argument',
    `${KIND_TITLES[kind]} ${ref} is ambiguous (${String(count)} matches found)`,
    { details: { kind, ref } },
  );
}

/** Returns the cluster object. @throws SwarmError `failed_precondition` before `init`. */
export function requireCluster(tx: ReadTx): Cluster {
  const cluster = tx.cluster();
  if (cluster === undefined) {
    throw new SwarmError('failed_precondition', 'the cluster is not initialised yet');
  }
  return cluster;
}
