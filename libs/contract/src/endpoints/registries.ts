import { z } from 'zod';

import {
  CredentialHelper,
  Login,
  LoginProjects,
  RegistryCredentials,
  RegistryHost,
  RepositoryPrefix,
  ServiceSpec,
} from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Removed, changed, listShape, page } from '../schemas/query.ts';

/** Stored registry credentials. The password or token cannot be read back. */
export const RegistryLoginView = z.strictObject({
  ...Login.omit({ credentials: true }).shape,
  /** Absent for a token or a credential helper. */
  username: z.string().optional(),
});
export type RegistryLoginView = z.infer<typeof RegistryLoginView>;

/** A service spec with credentials for its image. They apply only to this service and are not part of its revisions. */
export const ServiceRequest = z.strictObject({
  ...ServiceSpec.shape,
  registryLogin: RegistryCredentials.optional(),
});

export const registryEndpoints = {
  listRegistryLogins: endpoint({
    method: 'GET',
    path: '/registry-logins',
    tag: 'registries',
    summary: 'List the registry credentials of the cluster and of services, without passwords',
    access: 'secret.read',
    scope: 'project',
    query: z.strictObject(listShape),
    response: page(RegistryLoginView),
  }),
  createRegistryLogin: endpoint({
    method: 'POST',
    path: '/registry-logins',
    tag: 'registries',
    summary:
      'Set the credentials for a registry. They apply to the default project and to `projects`, and replace earlier credentials',
    access: 'cluster.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      registry: RegistryHost,
      /** Limits the credentials to this repository prefix. */
      repositories: RepositoryPrefix.optional(),
      credentials: RegistryCredentials.optional(),
      /** Runs docker-credential-NAME on the managers instead of storing credentials. */
      helper: CredentialHelper.optional(),
      /** The other projects that may use them, or `*`. By default, those of the credentials that they replace. */
      projects: LoginProjects.optional(),
    }),
    response: changed(RegistryLoginView),
    example: {
      registry: 'registry.example.com',
      credentials: { username: 'ada', password: 'correct horse battery' },
    },
  }),
  removeRegistryLogin: endpoint({
    method: 'DELETE',
    path: '/registry-logins/:login',
    tag: 'registries',
    summary: 'Remove registry credentials by ID. Running containers are not affected',
    access: 'cluster.write',
    scope: 'cluster',
    params: z.strictObject({ login: Ref }),
    response: Removed,
  }),
};
