import { parseHostPort, parseIp } from '@skep/kernel';
import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { CERTIFICATE_BYTES_MAX } from './certificate.ts';
import { DNS_API_NAMES, dnsCredentialProblems } from './dns-apis.ts';

/** Returns the host of `HOST` or `HOST:PORT`, or an empty string if the address is invalid. */
function hostIn(address: string): string {
  const parsed = parseHostPort(address);
  return parsed.ok && /^[\w.:[\]-]+$/.test(address) ? parsed.value.host : '';
}

const Base64 = z
  .string()
  .max(1024)
  .regex(/^[\w+/-]+={0,2}$/, 'must be base64');

/** A DNS server that accepts dynamic updates. The fields are written to the input of `nsupdate`. */
export const Rfc2136Server = z.strictObject({
  type: z.literal('rfc2136'),
  server: z
    .string()
    .max(260)
    .refine((address) => hostIn(address) !== '', 'must be HOST or HOST:PORT'),
  /** The TSIG key. */
  keyName: z.string().regex(/^\w[\w.-]{0,252}$/, 'must be a DNS name, such as acme-key'),
  algorithm: z.enum(['hmac-sha256', 'hmac-sha384', 'hmac-sha512']),
  secret: Base64,
});
export type Rfc2136Server = z.infer<typeof Rfc2136Server>;

/** The program `skep-dns-NAME` on the managers. */
export const DnsHook = z.strictObject({
  type: z.literal('hook'),
  name: z
    .string()
    .regex(
      /^[a-z0-9][a-z0-9-]{0,63}$/,
      'must be the NAME of skep-dns-NAME: lowercase letters, digits and hyphens',
    ),
});
export type DnsHook = z.infer<typeof DnsHook>;

/** The API of a DNS provider. */
const DnsApi = z
  .strictObject({
    type: z.literal('api'),
    name: z.enum(DNS_API_NAMES),
    /** A domain at the provider, with which the credentials are tested. They are also used for other domains. */
    testDomain: z
      .string()
      .max(230)
      .regex(/^[a-z0-9][a-z0-9-]*(\.[a-z0-9-]+)+$/, 'must be a domain in lower case, such as example.com'),
    /** The credentials by name. Responses omit them. */
    secret: z.record(z.string().max(64), z.string().max(8192)),
  })
  .superRefine(({ name, secret }, context) => {
    for (const { field, message } of dnsCredentialProblems(name, secret)) {
      context.addIssue({
        code: 'custom',
        path: field === undefined ? ['secret'] : ['secret', field],
        message,
      });
    }
  });

/** Publishes the TXT records of DNS-01 challenges. */
export const DnsProvider = z.discriminatedUnion('type', [Rfc2136Server, DnsHook, DnsApi]);
export type DnsProvider = z.infer<typeof DnsProvider>;

/** The settings for certificates from an ACME CA. */
export const CertificateSettings = z.strictObject({
  directoryUrl: z
    .string()
    .max(2048)
    .refine(
      (url) => /^https:\/\/[^\s/@]+(\/\S*)?$/.test(url) && z.url().safeParse(url).success,
      'must be an https:// URL without credentials',
    ),
  email: z
    .string()
    .max(254)
    .regex(/^[^\s@,?]+@[^\s@,?]+$/, 'must be one email address')
    .optional(),
  /** The CA certificates that verify the HTTPS certificate of a private directory. */
  caPem: z.string().min(1).max(CERTIFICATE_BYTES_MAX).optional(),
  /** External account binding (EAB). */
  externalAccount: z.strictObject({ keyId: z.string().min(1).max(1024), hmacKey: Base64 }).optional(),
  /** Orders without checking DNS and the HTTP port first. */
  skipCheck: z.boolean(),
  /** The port on which the check, like the CA, reaches the proxy. */
  checkPort: z.int().min(1).max(65_535),
  /** DNS servers for the checks. If empty, the leader uses those of its host. */
  resolvers: z
    .array(z.string().refine((address) => parseIp(hostIn(address)) !== undefined, 'must be IP or IP:PORT'))
    .max(8),
  dnsProvider: DnsProvider.optional(),
  /** Uses DNS-01 for all hosts, and not only for wildcards. */
  dnsForAllHosts: z.boolean(),
  /** A fixed wait after a TXT record is published. It replaces the propagation check. */
  dnsWaitMs: z.int().min(0).max(3_600_000).optional(),
});
export type CertificateSettings = z.infer<typeof CertificateSettings>;

export const DEFAULT_CERTIFICATE_SETTINGS: CertificateSettings = {
  directoryUrl: 'https://acme-v02.api.letsencrypt.org/directory',
  skipCheck: false,
  checkPort: 80,
  resolvers: [],
  dnsForAllHosts: false,
};

export const CERTIFICATE_CONFIG_ID = 'default';

/** The singleton with the settings and keys of the issuers. */
export const CertificateConfig = z.strictObject({
  ...objectMetaShape,
  settings: CertificateSettings.optional(),
  /** Counts the changes of `settings`. */
  settingsRevision: z.int().optional(),
  /** The ACME account key, for every directory. */
  account: z.strictObject({ keyPem: z.string(), thumbprint: z.string() }).optional(),
  /** The root of the internal CA. It is not the cluster CA, whose certificates authenticate nodes. */
  internalCa: z.strictObject({ certificatePem: z.string(), keyPem: z.string() }).optional(),
  /** The CA of the Docker API listener and its clients. Nodes do not trust it, and the listener trusts no other. */
  dockerCa: z.strictObject({ certificatePem: z.string(), keyPem: z.string() }).optional(),
});
export type CertificateConfig = z.infer<typeof CertificateConfig>;
