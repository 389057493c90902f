import { z } from 'zod';

import { ApiToken, DockerListener, ProjectName, Role, RoleName, UserRole } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Removed, changed, listShape, page } from '../schemas/query.ts';

const Settings = DockerListener.omit({ caSha256: true });

export const DockerListenerView = z.object({
  rev: z.int(),
  ...Settings.shape,
  /** Absent while the listener is disabled. */
  caPem: z.string().optional(),
  /** One per manager while the listener is enabled. `error` is set if the responding manager could not connect to it. */
  endpoints: z.array(z.object({ node: z.string(), host: z.string(), error: z.string().optional() })),
});
export type DockerListenerView = z.infer<typeof DockerListenerView>;

export const DockerCertificateView = z.object({
  id: z.string(),
  name: z.string(),
  /** The effective role is never higher than the owner's. */
  role: Role,
  /** Present if the certificate has a role in one project instead. */
  limit: ApiToken.shape.limit,
  ownerName: z.string(),
  createdAtMs: z.int(),
  expiresAtMs: z.int(),
  /** The SHA-256 of the certificate's DER form. */
  fingerprint: z.string(),
});
export type DockerCertificateView = z.infer<typeof DockerCertificateView>;

const EXAMPLE_KEY = `-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEIEsEaWsGtAgEFKbotjQ4itsp5kx0
amipGylXqYEdFOBY48vN0GvD5ArxLFyEGVu7Vps/u6MpdJecri3rlAGpKA==
-----END PUBLIC KEY-----
`;

export const dockerListenerEndpoints = {
  getDockerListener: endpoint({
    method: 'GET',
    path: '/docker/listener',
    tag: 'access',
    summary: 'Get the settings of the TLS listener for Docker clients, and check it on every manager',
    access: 'cluster.read',
    scope: 'cluster',
    response: DockerListenerView,
  }),
  patchDockerListener: endpoint({
    method: 'PATCH',
    path: '/docker/listener',
    tag: 'access',
    summary: 'Enable, disable or configure the TLS listener for Docker clients',
    access: 'cluster.write',
    scope: 'cluster',
    body: Settings.partial(),
    response: z.object({ rev: z.int() }),
    example: { isEnabled: true, port: 2376 },
  }),
  rotateDockerCa: endpoint({
    method: 'POST',
    path: '/docker/ca/rotate',
    tag: 'access',
    summary: 'Replace the CA of the Docker API, which revokes all client certificates',
    access: 'cluster.write',
    scope: 'cluster',
    response: z.object({ rev: z.int() }),
  }),
  listDockerCertificates: endpoint({
    method: 'GET',
    path: '/docker/certificates',
    tag: 'access',
    summary: 'List your client certificates for the Docker API. Administrators see all certificates',
    access: 'token.own',
    scope: 'account',
    query: z.strictObject(listShape),
    response: page(DockerCertificateView),
  }),
  createDockerCertificate: endpoint({
    method: 'POST',
    path: '/docker/certificates',
    tag: 'access',
    summary:
      'Issue a client certificate for the Docker API. If an API token requests it, it expires and is revoked with that token',
    access: 'token.own',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      name: z.string().min(1).max(128),
      /** Default: the role of the caller, which it cannot exceed. */
      role: z
        .union([UserRole, RoleName.refine((name) => name !== 'metrics', 'must not be metrics')])
        .optional(),
      /** The project in which the client works. Default: the cluster and the default project. */
      project: ProjectName.optional(),
      /** Days until the certificate expires. */
      days: z.int().min(1).max(366),
      /** An ECDSA key on P-256 or P-384, or an RSA key of 2048 to 8192 bits. */
      publicKeyPem: z.string().max(4096),
      /** Revokes the caller's certificate with the same name, if there is one. */
      replace: z.boolean().optional(),
    }),
    response: z.object({
      ...changed(DockerCertificateView).shape,
      certificatePem: z.string(),
      caPem: z.string(),
    }),
    example: { name: 'traefik', role: 'viewer', days: 90, publicKeyPem: EXAMPLE_KEY },
  }),
  removeDockerCertificate: endpoint({
    method: 'DELETE',
    path: '/docker/certificates/:certificate',
    tag: 'access',
    summary: 'Revoke a client certificate, and close its connections',
    access: 'token.own',
    scope: 'account',
    params: z.strictObject({ certificate: Ref }),
    response: Removed,
  }),
};
