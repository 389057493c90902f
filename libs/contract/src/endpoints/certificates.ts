import { z } from 'zod';

import {
  CERTIFICATE_BYTES_MAX,
  CertificateSettings,
  CertificateSource,
  DnsHook,
  ObjectName,
  Rfc2136Server,
  objectMetaShape,
} from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { MissingNode } from '../schemas/host-lists.ts';
import { Ref, Removed, changed, listShape, page } from '../schemas/query.ts';

/** A TLS certificate for domains. Its private key cannot be read back. */
export const CertificateView = z.object({
  ...objectMetaShape,
  name: z.string(),
  source: CertificateSource,
  hosts: z.array(z.string()),
  /**
   * `pending` (not issued yet), `failed` (not issued, and the last attempt failed), `valid`, `expiring` (its renewal
   * failed, or an uploaded one must be replaced soon) or `expired`.
   */
  state: z.string(),
  issuer: z.string().optional(),
  notBeforeMs: z.int().optional(),
  notAfterMs: z.int().optional(),
  /** When the leader next tries to obtain or renew it. Absent while a first or requested attempt is in progress. */
  nextAttemptAtMs: z.int().optional(),
  /** Why the last attempt failed, as `code` and an English message with the remedy. */
  failure: z
    .object({
      code: z.string(),
      message: z.string(),
      atMs: z.int(),
      /** The values in the message, for clients that translate it. */
      params: z.record(z.string(), z.string()).optional(),
    })
    .optional(),
  /** The hosts of domains that depend on it. Absent if there are none. */
  usedBy: z.array(z.string()).optional(),
});
export type CertificateView = z.infer<typeof CertificateView>;

const settings = CertificateSettings.shape;

/** The settings for automatic certificates, without their secrets. */
export const CertificateSettingsView = z.object({
  ...settings,
  externalAccount: z.object({ keyId: z.string() }).optional(),
  dnsProvider: z.union([Rfc2136Server.omit({ secret: true }), DnsHook]).optional(),
  /** A provider of the type `api`. */
  dnsApi: z.object({ name: z.string(), testDomain: z.string() }).optional(),
});
export type CertificateSettingsView = z.infer<typeof CertificateSettingsView>;

/** An absent field is unchanged, and null restores the default. */
const CertificateSettingsPatch = z.strictObject({
  directoryUrl: settings.directoryUrl.nullish(),
  email: settings.email.nullish(),
  caPem: settings.caPem.nullish(),
  externalAccount: settings.externalAccount.nullish(),
  skipCheck: settings.skipCheck.nullish(),
  checkPort: settings.checkPort.nullish(),
  resolvers: settings.resolvers.nullish(),
  dnsProvider: settings.dnsProvider.nullish(),
  dnsForAllHosts: settings.dnsForAllHosts.nullish(),
  dnsWaitMs: settings.dnsWaitMs.nullish(),
});

const Pem = z.string().min(1).max(CERTIFICATE_BYTES_MAX);
const params = z.strictObject({ certificate: Ref });

export const certificateEndpoints = {
  listCertificates: endpoint({
    method: 'GET',
    path: '/certificates',
    tag: 'certificates',
    summary: 'List the TLS certificates of domains, without their keys',
    access: 'service.read',
    scope: 'project',
    query: z.strictObject(listShape),
    response: page(CertificateView),
  }),
  getCertificate: endpoint({
    method: 'GET',
    path: '/certificates/:certificate',
    tag: 'certificates',
    summary: 'Get a TLS certificate by name or ID, with its chain and without its key',
    access: 'service.read',
    scope: 'project',
    params,
    response: CertificateView.extend({ chainPem: z.string().optional() }),
  }),
  getCertificateAuthority: endpoint({
    method: 'GET',
    path: '/certificate-authority',
    tag: 'certificates',
    summary: 'Get the root certificate of the internal CA, which issues certificates for private names',
    access: 'service.read',
    scope: 'project',
    response: z.object({ certificatePem: z.string() }),
  }),
  getCertificateSettings: endpoint({
    method: 'GET',
    path: '/certificate-settings',
    tag: 'certificates',
    summary: 'Get the settings for automatic certificates, without their secrets',
    access: 'service.read',
    scope: 'project',
    response: CertificateSettingsView,
  }),
  updateCertificateSettings: endpoint({
    method: 'PATCH',
    path: '/certificate-settings',
    tag: 'certificates',
    summary: 'Change the settings for automatic certificates. A null value restores the default',
    access: 'cluster.write',
    scope: 'cluster',
    body: CertificateSettingsPatch,
    response: changed(CertificateSettingsView),
    example: { email: 'ops@example.com' },
  }),
  getDnsProgram: endpoint({
    method: 'GET',
    path: '/certificate-settings/dns-program',
    tag: 'certificates',
    summary: 'Check which managers have the program that the DNS provider needs',
    access: 'service.read',
    scope: 'project',
    response: z.object({
      /** Absent without a DNS provider. One of the names is enough. */
      program: z.object({ names: z.array(z.string()), remedy: z.string() }).optional(),
      managers: z.array(z.object({ nodeId: z.string(), node: z.string(), isInstalled: z.boolean() })),
      /** The managers that could not be checked. */
      missing: z.array(MissingNode),
    }),
  }),
  uploadCertificate: endpoint({
    method: 'POST',
    path: '/certificates',
    tag: 'certificates',
    summary: 'Upload a certificate with its key. It replaces an uploaded certificate of the same name',
    access: 'cluster.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({ name: ObjectName, chainPem: Pem, keyPem: Pem }),
    response: changed(CertificateView),
    example: {
      name: 'example',
      chainPem: '-----BEGIN CERTIFICATE-----\n...',
      keyPem: '-----BEGIN PRIVATE KEY-----\n...',
    },
  }),
  renewCertificate: endpoint({
    method: 'POST',
    path: '/certificates/:certificate/renew',
    tag: 'certificates',
    summary: 'Obtain or renew an automatic certificate now',
    access: 'service.operate',
    scope: 'project',
    params,
    response: changed(CertificateView),
  }),
  removeCertificate: endpoint({
    method: 'DELETE',
    path: '/certificates/:certificate',
    tag: 'certificates',
    summary: 'Remove an uploaded certificate, or an automatic one that no domain uses',
    access: 'cluster.write',
    scope: 'cluster',
    params,
    response: Removed,
  }),
};
