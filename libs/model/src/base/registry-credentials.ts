import { z } from 'zod';

import { objectMetaShape } from './meta.ts';
import { ProjectName } from './slug-names.ts';

/** Credentials for a registry, in one of Docker's three forms. Never logged, and never returned by an API. */
export const RegistryCredentials = z.strictObject({
  username: z.string().max(1024).optional(),
  password: z.string().max(65_536).optional(),
  /** An OAuth2 refresh token, used instead of a password. */
  identityToken: z.string().max(65_536).optional(),
  /** A bearer token that is sent as is. */
  registryToken: z.string().max(65_536).optional(),
});
export type RegistryCredentials = z.infer<typeof RegistryCredentials>;

/** `ecr-login` selects the program `docker-credential-ecr-login`. The pattern prevents path and flag injection. */
export const CredentialHelper = z
  .string()
  .max(100)
  .regex(/^[a-z0-9][a-z0-9_.-]*$/, 'must be the NAME part of docker-credential-NAME');

/** A registry host with an optional port: `docker.io`, `localhost:5000`. */
export const RegistryHost = z
  .string()
  .max(255)
  .regex(
    /^([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?$/,
    'must be HOST or HOST:PORT, without a scheme or path',
  );

/** `team` matches the repository `team` and all repositories below it. */
export const RepositoryPrefix = z
  .string()
  .max(255)
  .regex(
    /^[a-z0-9]+([._-]+[a-z0-9]+)*(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/,
    'must be a repository prefix, such as "team" or "team/app"',
  );

/** The projects that may use credentials in addition to the default project. `*` means all. */
export const LoginProjects = z.array(z.union([ProjectName, z.literal('*')])).max(1000);

/**
 * Stored registry credentials. They apply to the services of the default project and of `projects`, or only to `serviceId`
 * if they were sent with a service. The object is replaced, never updated.
 */
export const Login = z.strictObject({
  ...objectMetaShape,
  registry: RegistryHost,
  /** If absent, the credentials apply to all repositories of the registry. */
  repositories: RepositoryPrefix.optional(),
  serviceId: z.string().optional(),
  projects: LoginProjects.optional(),
  /** Exactly one of `credentials` and `helper` is set. */
  credentials: RegistryCredentials.optional(),
  helper: CredentialHelper.optional(),
});
export type Login = z.infer<typeof Login>;

export interface ImageRepository {
  readonly registry: string;
  readonly repository: string;
}

const DOCKER_HUB = 'docker.io';
const HUB_ALIASES: ReadonlySet<string> = new Set(['index.docker.io', 'registry-1.docker.io']);

/** Normalizes a registry host: lowercases it, and maps Docker Hub's aliases to `docker.io`. */
export function registryName(host: string): string {
  const lower = host.toLowerCase();
  return HUB_ALIASES.has(lower) ? DOCKER_HUB : lower;
}

/**
 * Returns the registry and repository of an image reference. As in Docker, the first component is a host if it contains
 * a dot, a colon or an uppercase letter, or is `localhost`. The default is Docker Hub.
 */
export function imageRepositoryOf(image: string): ImageRepository {
  const at = image.indexOf('@');
  const name = at === -1 ? image : image.slice(0, at);
  const colon = name.lastIndexOf(':');
  const path = colon > name.lastIndexOf('/') ? name.slice(0, colon) : name;
  const slash = path.indexOf('/');
  const first = path.slice(0, Math.max(slash, 0));
  if (/[.:A-Z]/.test(first) || first === 'localhost') {
    const registry = registryName(first);
    const repository = path.slice(slash + 1);
    return { registry, repository: registry === DOCKER_HUB ? withLibraryPrefix(repository) : repository };
  }
  return { registry: DOCKER_HUB, repository: withLibraryPrefix(path) };
}

function withLibraryPrefix(repository: string): string {
  return repository.includes('/') ? repository : `library/${repository}`;
}
