import { SwarmError } from '@skep/kernel';
import {
  imagesOf,
  imageRepositoryOf,
  registryName,
  type Login,
  type RegistryCredentials,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { invalidField, type ControlEnv } from './env.ts';

export type CredentialsInput = Pick<Login, 'registry' | 'repositories' | 'credentials' | 'helper'>;

/**
 * Creates or replaces the cluster's credentials for a registry, or for a repository prefix in it.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function setRegistryCredentials(tx: WriteTx, input: CredentialsInput, env: ControlEnv): Login {
  if ((input.credentials === undefined) === (input.helper === undefined)) {
    throw invalidField('credentials', 'specify either credentials or the name of a credential helper');
  }
  return replaceCredentials(tx, { ...input, registry: registryName(input.registry) }, env);
}

/** @throws SwarmError `not_found`. */
export function removeRegistryCredentials(tx: WriteTx, id: string): Login {
  const login = tx.get('login', id);
  if (login === undefined) {
    throw new SwarmError('not_found', `registry credentials ${id} not found`);
  }
  tx.remove('login', id);
  return login;
}

/** Stores a service's credentials for the registry of its image. Keeps those for other registries, for a rollback. */
export function setServiceCredentials(
  tx: WriteTx,
  { id, spec }: Service,
  credentials: RegistryCredentials,
  env: ControlEnv,
): void {
  const { registry } = imageRepositoryOf(spec.task.container.image);
  replaceCredentials(tx, { registry, serviceId: id, credentials }, env);
}

/** Removes the credentials of a service that none of `specs` uses. */
export function pruneServiceCredentials(
  tx: WriteTx,
  serviceId: string,
  specs: readonly ServiceSpec[] = [],
): void {
  const used = new Set(
    specs.flatMap(({ task }) => imagesOf(task.container)).map((image) => imageRepositoryOf(image).registry),
  );
  for (const login of tx.list('login')) {
    if (login.serviceId === serviceId && !used.has(login.registry)) {
      tx.remove('login', login.id);
    }
  }
}

/**
 * Returns the credentials for a service's image, in the order to try them: the service's own first, because its
 * deployer chose that account, then the cluster's, most specific first.
 */
export function credentialsFor(
  tx: ReadTx,
  query: { readonly serviceId: string; readonly image: string },
): Login[] {
  const { registry, repository } = imageRepositoryOf(query.image);
  return tx
    .list('login')
    .filter(
      (login) =>
        login.registry === registry &&
        (login.serviceId === undefined || login.serviceId === query.serviceId) &&
        isWithin(repository, login.repositories),
    )
    .sort((a, b) => rank(b) - rank(a) || b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1));
}

function isWithin(repository: string, prefix: string | undefined): boolean {
  return prefix === undefined || repository === prefix || repository.startsWith(`${prefix}/`);
}

const rank = ({ serviceId, repositories }: Login): number =>
  serviceId === undefined ? (repositories?.length ?? 0) : Number.POSITIVE_INFINITY;

/** Always recreates the object, because older managers skip credentials and so no entry may depend on them. */
function replaceCredentials(
  tx: WriteTx,
  login: CredentialsInput & Pick<Login, 'serviceId'>,
  env: ControlEnv,
): Login {
  assertManagersSupport(tx, 'registryCredentials', 'registry credentials');
  for (const existing of tx.list('login')) {
    const isSame =
      existing.registry === login.registry &&
      existing.repositories === login.repositories &&
      existing.serviceId === login.serviceId;
    if (isSame) {
      tx.remove('login', existing.id);
    }
  }
  return tx.create('login', { ...login, id: env.newId() });
}
