import { SwarmError, defined } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  imagesOf,
  imageRepositoryOf,
  registryName,
  type Login,
  type RegistryCredentials,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from '../../core/commands/env.ts';

export type CredentialsInput = Pick<
  Login,
  'registry' | 'repositories' | 'credentials' | 'helper' | 'projects'
>;

/**
 * Creates or replaces the cluster's credentials for a registry, or for a repository prefix in it. Without `projects`, they are
 * shared like those that they replace.
 * @throws SwarmError `invalid_argument`.
 */
export function setRegistryCredentials(tx: WriteTx, input: CredentialsInput, env: ControlEnv): Login {
  if ((input.credentials === undefined) === (input.helper === undefined)) {
    throw invalidField('credentials', 'specify either credentials or the name of a credential helper');
  }
  const unknown = input.projects?.find((name) => name !== '*' && !isProject(tx, name));
  if (unknown !== undefined) {
    throw invalidField('projects', `project ${unknown} does not exist; see "swarm project ls"`);
  }
  const login = { ...input, registry: registryName(input.registry) };
  const { projects = [] } =
    input.projects === undefined ? (tx.list('login').find((each) => hasSameScope(each, login)) ?? {}) : input;
  return replaceCredentials(
    tx,
    defined({ ...login, projects: projects.length === 0 ? undefined : [...new Set(projects)] }),
    env,
  );
}

const isProject = (tx: ReadTx, name: string): boolean =>
  name === DEFAULT_PROJECT ||
  (tx.get('project', name) !== undefined && tx.get('project', name)?.isRemoved !== true);

type Scope = Pick<Login, 'registry' | 'repositories' | 'serviceId'>;

const hasSameScope = (a: Scope, b: Scope): boolean =>
  a.registry === b.registry && a.repositories === b.repositories && a.serviceId === b.serviceId;

/** Ends the sharing of all credentials with a project, so that a later one with its name inherits none. */
export function unshareCredentials(tx: WriteTx, project: string, env: ControlEnv): void {
  for (const login of tx.list('login').filter(({ projects }) => projects?.includes(project) === true)) {
    const { registry, repositories, credentials, helper } = login;
    const projects = login.projects?.filter((name) => name !== project);
    setRegistryCredentials(tx, defined({ registry, repositories, credentials, helper, projects }), env);
  }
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

interface CredentialsQuery {
  /** Empty if the service does not exist yet. */
  readonly serviceId: string;
  readonly image: string;
  /** If absent, that of the service, or else the default project. */
  readonly project?: string | undefined;
}

/** Returns the credentials for the repository of an image, whoever may use them. */
export function allCredentialsFor(tx: ReadTx, image: string): Login[] {
  const { registry, repository } = imageRepositoryOf(image);
  return tx
    .list('login')
    .filter((login) => login.registry === registry && isWithin(repository, login.repositories));
}

/**
 * Returns the credentials for a service's image, in the order to try them: the service's own first, because its
 * deployer chose that account, then those of the cluster that its project may use, most specific first.
 */
export function credentialsFor(tx: ReadTx, query: CredentialsQuery): Login[] {
  const service = tx.get('service', query.serviceId);
  // Until its next deploy, a service keeps the credentials that it has always had.
  const owner = service?.hasSafeDefaults === true ? projectOf(tx, service.spec.name) : DEFAULT_PROJECT;
  const { project = owner } = query;
  const isShared = ({ projects = [] }: Login): boolean =>
    project === DEFAULT_PROJECT || projects.includes(project) || projects.includes('*');
  return allCredentialsFor(tx, query.image)
    .filter((login) =>
      login.serviceId === undefined ? isShared(login) : login.serviceId === query.serviceId,
    )
    .sort((a, b) => rank(b) - rank(a) || b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1));
}

function isWithin(repository: string, prefix: string | undefined): boolean {
  return prefix === undefined || repository === prefix || repository.startsWith(`${prefix}/`);
}

const rank = ({ serviceId, repositories }: Login): number =>
  serviceId === undefined ? (repositories?.length ?? 0) : Number.POSITIVE_INFINITY;

function replaceCredentials(
  tx: WriteTx,
  login: CredentialsInput & Pick<Login, 'serviceId'>,
  env: ControlEnv,
): Login {
  for (const existing of tx.list('login')) {
    if (hasSameScope(existing, login)) {
      tx.remove('login', existing.id);
    }
  }
  return tx.create('login', { ...login, id: env.newId() });
}
