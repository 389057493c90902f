import { z } from 'zod';

import { objectMetaShape } from './meta.ts';

/** Who we are to a registry, in one of Docker's three forms. Never logged, and in no answer of an API. */
export const RegistryCredentials = z.strictObject({
  username: z.string().max(1024).optional(),
  password: z.string().max(65_536).optional(),
  /** An OAuth2 refresh token, used instead of a password. */
  identityToken: z.string().max(65_536).optional(),
  /** A ready bearer token. */
  registryToken: z.string().max(65_536).optional(),
});
export type RegistryCredentials = z.infer<typeof RegistryCredentials>;

/** `ecr-login` stands for the program `docker-credential-ecr-login`: a bare word, so that no path and no flag can be given. */
export const CredentialHelper = z
  .string()
  .max(100)
  .regex(/^[a-z0-9][a-z0-9_.-]*$/, 'must be the NAME part of docker-credential-NAME');

/** Host of a registry, with its port where it has one: `docker.io`, `localhost:5000`. */
export const RegistryHost = z
  .string()
  .max(255)
  .regex(
    /^([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?$/,
    'must be HOST or HOST:PORT, without a scheme or path',
  );

/** `team` stands for `team` and all repositories below it. */
export const RepositoryPrefix = z
  .string()
  .max(255)
  .regex(
    /^[a-z0-9]+([._-]+[a-z0-9]+)*(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/,
    'must be a repository prefix, such as "team" or "team/app"',
  );

/**
 * A login to a registry, as stored: one of the cluster, for every service that runs an image from there, or one that came
 * with a service, for that service alone. It is never changed, only replaced by another one.
 */
export const Login = z.strictObject({
  ...objectMetaShape,
  registry: RegistryHost,
  /** Absent: every repository of the registry. */
  repositories: RepositoryPrefix.optional(),
  serviceId: z.string().optional(),
  /** Where the credentials come from: one of the two is there. */
  credentials: RegistryCredentials.optional(),
  helper: CredentialHelper.optional(),
});
export type Login = z.infer<typeof Login>;

/** Where an image is kept. */
export interface ImagePlace {
  readonly registry: string;
  readonly repository: string;
}

const DOCKER_HUB = 'docker.io';
const HUB_ALIASES: ReadonlySet<string> = new Set(['index.docker.io', 'registry-1.docker.io']);

/** One name for each registry: Docker Hub has several, and hosts are compared without case. */
export function registryName(host: string): string {
  const lower = host.toLowerCase();
  return HUB_ALIASES.has(lower) ? DOCKER_HUB : lower;
}

/**
 * Registry and repository of an image, by Docker's rule: a first part with a dot or a colon, with upper case, or `localhost`
 * is a host, and what has none is on Docker Hub.
 */
export function imagePlaceOf(image: string): ImagePlace {
  const at = image.indexOf('@');
  const name = at === -1 ? image : image.slice(0, at);
  const colon = name.lastIndexOf(':');
  const path = colon > name.lastIndexOf('/') ? name.slice(0, colon) : name;
  const slash = path.indexOf('/');
  const first = path.slice(0, Math.max(slash, 0));
  if (/[.:A-Z]/.test(first) || first === 'localhost') {
    const registry = registryName(first);
    const repository = path.slice(slash + 1);
    return { registry, repository: registry === DOCKER_HUB ? onHub(repository) : repository };
  }
  return { registry: DOCKER_HUB, repository: onHub(path) };
}

function onHub(repository: string): string {
  return repository.includes('/') ? repository : `library/${repository}`;
}
