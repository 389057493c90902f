import { z } from 'zod';

import { Role } from '@skep/model';

import { PERMISSIONS, type Permission } from './schemas/permission.ts';

/*
 * The internal API between swarmd, which terminates TLS for remote Docker clients, and the manager on the same host, which
 * decides what they may do. Only the manager's Unix socket serves it.
 */

export const DOCKER_GATE_PATHS = {
  /** GET returns {@link DockerServerSettings} as `settings`, which is absent while the listener is disabled. */
  settings: '/internal/v1/docker/settings',
  /** POST signs the `publicKeyPem` of the listener, and returns `certificatePem`. */
  certificate: '/internal/v1/docker/certificate',
  /** POST checks a {@link DockerAccessRequest}, and returns a {@link DockerGrant}. */
  authorize: '/internal/v1/docker/authorize',
} as const;

/**
 * swarmd acts for a client with `Authorization: Certificate <SHA-256>`. Without that header, a request on the local
 * socket is root's.
 */
export const CERTIFICATE_SCHEME = 'Certificate';

/** The address of the client. swarmd removes this header from the requests that it proxies from `skep.sock`. */
export const CLIENT_ADDRESS_HEADER = 'x-skep-from';

/** swarmd sends this header if it applies {@link DockerProjects}. A manager of the previous release requires it. */
export const FILTERS_PROJECTS_HEADER = 'x-skep-filters-projects';

export const DockerServerSettings = z.object({
  address: z.string(),
  port: z.number(),
  caPem: z.string(),
  /** The names in the server certificate. */
  hosts: z.array(z.string()).readonly(),
});
export type DockerServerSettings = z.infer<typeof DockerServerSettings>;

/** What a route of the Docker API requires. `admin` is for operations that give root access to the host. */
export type DockerAccess = Permission | 'signed-in' | 'admin';

export const DockerAccessRequest = z.strictObject({
  access: z.enum([...PERMISSIONS, 'signed-in', 'admin']),
  /** The method and path of the client's request. */
  request: z.string().max(500),
  /** Which outcomes get an audit entry. */
  audit: z.enum(['none', 'denial', 'all']),
  /** Marks the periodic check of open connections, which tolerates a leader election. */
  isRecheck: z.boolean().optional(),
});
export type DockerAccessRequest = z.infer<typeof DockerAccessRequest>;

/** What swarmd needs to hide the objects of other projects on its own host. */
const DockerProjects = z.object({
  /** The project in which the client works. */
  selected: z.string(),
  hasRole: z.boolean(),
  /** The only stack that the client sees. */
  stack: z.string().optional(),
  /** The projects whose prefixes decide the owner of a name, including removed ones. */
  all: z.array(z.string()).readonly(),
});
export type DockerProjects = z.infer<typeof DockerProjects>;

/** The current access of a client certificate. */
export const DockerGrant = z.object({
  role: Role,
  permissions: z.array(z.enum(PERMISSIONS)).readonly(),
  isMasked: z.boolean(),
  /** Absent if the client sees every object: it is an administrator's, or the cluster has only the default project. */
  projects: DockerProjects.optional(),
});
export type DockerGrant = z.infer<typeof DockerGrant>;
