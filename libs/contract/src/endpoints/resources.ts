import { z } from 'zod';

import { CONFIG_BYTES_MAX, ConfigSpec, Labels, NetworkSpec, SECRET_BYTES_MAX, SecretSpec } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryList, Ref, Removed, Version, changed, listShape, page } from '../schemas/query.ts';
import {
  ConfigDataView,
  ConfigView,
  NetworkContainerView,
  NetworkView,
  SecretView,
  ServiceView,
} from '../schemas/views.ts';

const stackFilter = { stack: z.string().max(63).optional() };
const VersionQuery = z.strictObject({ version: Version.optional() });

/** Bytes in base64 (RFC 4648 section 4). The size limit is that of the decoded bytes, exclusive as in Swarm. */
function base64Data(kind: string, bytesMax: number): z.ZodString {
  return z
    .string()
    .regex(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/, 'data must be base64')
    .refine((text) => decodedBytes(text) > 0, `${kind} data must not be empty`)
    .refine(
      (text) => decodedBytes(text) < bytesMax,
      `${kind} data must be smaller than ${String(bytesMax)} bytes`,
    );
}

function decodedBytes(base64: string): number {
  const padding = base64.endsWith('==') ? 2 : base64.endsWith('=') ? 1 : 0;
  return (base64.length / 4) * 3 - padding;
}

/** The request body of `rotateSecret` and `rotateConfig`. */
function rotateRequest(kind: string, bytesMax: number) {
  return z
    .strictObject({
      /** If absent, no version is created and the services get the newest one. */
      data: base64Data(kind, bytesMax).optional(),
      /** The services to update, by ID or name. The others keep their current version. */
      services: z.array(Ref).max(1000).optional(),
    })
    .refine(
      ({ data, services = [] }) => data !== undefined || services.length > 0,
      'specify the new data, the services to update, or both',
    );
}

function rotateResponse<T extends z.ZodType>(view: T) {
  return z.object({
    ...changed(view).shape,
    /** The services that were updated. */
    services: z.array(ServiceView),
    /** The services that still use a previous version. */
    outdatedServices: z.array(z.object({ id: z.string(), name: z.string() })),
  });
}

export const networkEndpoints = {
  listNetworks: endpoint({
    method: 'GET',
    path: '/networks',
    tag: 'networks',
    summary: 'List cluster networks',
    access: 'network.read',
    scope: 'project',
    query: z.strictObject({ ...listShape, ...stackFilter, driver: QueryList.optional() }),
    response: page(NetworkView),
  }),
  createNetwork: endpoint({
    method: 'POST',
    path: '/networks',
    tag: 'networks',
    summary: 'Create a cluster network',
    access: 'network.write',
    scope: 'project',
    status: 201,
    body: NetworkSpec,
    response: changed(NetworkView),
    example: { name: 'front', driver: 'overlay', attachable: true },
  }),
  getNetwork: endpoint({
    method: 'GET',
    path: '/networks/:network',
    tag: 'networks',
    summary: 'Get a network by ID or name',
    access: 'network.read',
    scope: 'project',
    params: z.strictObject({ network: Ref }),
    response: NetworkView,
  }),
  listNetworkContainers: endpoint({
    method: 'GET',
    path: '/networks/:network/containers',
    tag: 'networks',
    summary: 'List the standalone containers on a cluster network, on all nodes',
    access: 'network.read',
    scope: 'project',
    params: z.strictObject({ network: Ref }),
    response: z.object({ items: z.array(NetworkContainerView) }),
  }),
  removeNetwork: endpoint({
    method: 'DELETE',
    path: '/networks/:network',
    tag: 'networks',
    summary: 'Remove a network that no service uses',
    access: 'network.write',
    scope: 'project',
    params: z.strictObject({ network: Ref }),
    response: Removed,
  }),
};

export const secretEndpoints = {
  listSecrets: endpoint({
    method: 'GET',
    path: '/secrets',
    tag: 'secrets',
    summary: 'List secrets, without their data',
    access: 'secret.read',
    scope: 'project',
    query: z.strictObject({ ...listShape, ...stackFilter }),
    response: page(SecretView),
  }),
  createSecret: endpoint({
    method: 'POST',
    path: '/secrets',
    tag: 'secrets',
    summary:
      'Create a secret from base64 data, or without data from the Vault reference in its label `skep.vault`',
    access: 'secret.write',
    scope: 'project',
    status: 201,
    body: z.strictObject({ ...SecretSpec.shape, data: base64Data('secret', SECRET_BYTES_MAX).optional() }),
    response: changed(SecretView),
    example: { name: 'db_password', data: 'czNjcjN0' },
  }),
  getSecret: endpoint({
    method: 'GET',
    path: '/secrets/:secret',
    tag: 'secrets',
    summary: 'Get a secret by ID or name, without its data',
    access: 'secret.read',
    scope: 'project',
    params: z.strictObject({ secret: Ref }),
    response: SecretView,
  }),
  patchSecret: endpoint({
    method: 'PATCH',
    path: '/secrets/:secret',
    tag: 'secrets',
    summary: 'Replace the labels of a secret. Any other change is rejected',
    access: 'secret.write',
    scope: 'project',
    params: z.strictObject({ secret: Ref }),
    query: VersionQuery,
    body: z.strictObject({ labels: Labels, data: base64Data('secret', SECRET_BYTES_MAX).optional() }),
    response: changed(SecretView),
    example: { labels: { team: 'shop' } },
  }),
  rotateSecret: endpoint({
    method: 'POST',
    path: '/secrets/:secret/rotate',
    tag: 'secrets',
    summary:
      'Rotate a secret and update services to the new value. The other services keep the previous value',
    access: 'secret.write',
    scope: 'project',
    params: z.strictObject({ secret: Ref }),
    body: rotateRequest('secret', SECRET_BYTES_MAX),
    response: rotateResponse(SecretView),
    example: { data: 'aHVudGVyMw==', services: ['web'] },
  }),
  compareSecret: endpoint({
    method: 'POST',
    path: '/secrets/:secret/compare',
    tag: 'secrets',
    summary:
      'Compare a secret with a value or another secret. Audited, and limited to 20 requests per minute',
    access: 'secret.write',
    scope: 'project',
    isAtLeader: true,
    params: z.strictObject({ secret: Ref }),
    body: z
      .strictObject({
        data: base64Data('secret', SECRET_BYTES_MAX).optional(),
        /** Another secret, or a version of this one, by ID or name. */
        secret: Ref.optional(),
      })
      .refine(
        ({ data, secret }) => (data === undefined) !== (secret === undefined),
        'specify either data or a secret to compare with',
      ),
    response: z.object({ isEqual: z.boolean() }),
    example: { data: 'aHVudGVyMw==' },
  }),
  removeSecret: endpoint({
    method: 'DELETE',
    path: '/secrets/:secret',
    tag: 'secrets',
    summary: 'Remove a secret that no service uses',
    access: 'secret.write',
    scope: 'project',
    params: z.strictObject({ secret: Ref }),
    response: Removed,
  }),
};

export const configEndpoints = {
  listConfigs: endpoint({
    method: 'GET',
    path: '/configs',
    tag: 'configs',
    summary: 'List configs, without their data',
    access: 'config.read',
    scope: 'project',
    query: z.strictObject({ ...listShape, ...stackFilter }),
    response: page(ConfigView),
  }),
  createConfig: endpoint({
    method: 'POST',
    path: '/configs',
    tag: 'configs',
    summary: 'Create a config from base64 data',
    access: 'config.write',
    scope: 'project',
    status: 201,
    body: z.strictObject({ ...ConfigSpec.shape, data: base64Data('config', CONFIG_BYTES_MAX) }),
    response: changed(ConfigView),
    example: { name: 'nginx_conf', data: 'ZXZlbnRzIHt9' },
  }),
  getConfig: endpoint({
    method: 'GET',
    path: '/configs/:config',
    tag: 'configs',
    summary: 'Get a config by ID or name, with its data in base64',
    access: 'config.read',
    scope: 'project',
    params: z.strictObject({ config: Ref }),
    response: ConfigDataView,
  }),
  patchConfig: endpoint({
    method: 'PATCH',
    path: '/configs/:config',
    tag: 'configs',
    summary: 'Replace the labels of a config. Any other change is rejected',
    access: 'config.write',
    scope: 'project',
    params: z.strictObject({ config: Ref }),
    query: VersionQuery,
    body: z.strictObject({ labels: Labels, data: base64Data('config', CONFIG_BYTES_MAX).optional() }),
    response: changed(ConfigView),
    example: { labels: { team: 'shop' } },
  }),
  rotateConfig: endpoint({
    method: 'POST',
    path: '/configs/:config/rotate',
    tag: 'configs',
    summary:
      'Rotate a config and update services to the new value. The other services keep the previous value',
    access: 'config.write',
    scope: 'project',
    params: z.strictObject({ config: Ref }),
    body: rotateRequest('config', CONFIG_BYTES_MAX),
    response: rotateResponse(ConfigView),
    example: { data: 'aHVudGVyMw==', services: ['web'] },
  }),
  removeConfig: endpoint({
    method: 'DELETE',
    path: '/configs/:config',
    tag: 'configs',
    summary: 'Remove a config that no service uses',
    access: 'config.write',
    scope: 'project',
    params: z.strictObject({ config: Ref }),
    response: Removed,
  }),
};
