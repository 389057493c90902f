import { z } from 'zod';

import { isLoopbackHost } from '@skep/kernel';

import { UserRole } from './user.ts';

/** An HTTPS URL, or an HTTP URL on loopback, without credentials, query or fragment. */
function isSecureUrl(text: string): boolean {
  const url = /^https?:\/\/[^\s@?#]+$/.test(text) ? URL.parse(text) : null;
  return url !== null && (url.protocol === 'https:' || isLoopbackHost(url.hostname));
}

const SecureUrl = z
  .string()
  .max(1024)
  .refine(isSecureUrl, 'must be an https:// URL without a query; http:// is allowed only on loopback');

const printable = (max: number): z.ZodString =>
  z
    .string()
    .min(1)
    .max(max)
    .regex(/^\P{Cc}*$/u, 'must not contain control characters');

export const SsoGroup = printable(256);
const ClaimName = printable(256);

/** The settings of the OpenID Connect provider that administrators can read. */
export const SsoOptions = z.strictObject({
  issuer: SecureUrl.refine(
    (url) => !url.includes('/.well-known/'),
    'must be the issuer URL, without /.well-known/openid-configuration',
  ),
  clientId: printable(512),
  /** The label of the sign-in button. */
  displayName: printable(64),
  /** CA certificates that replace those of the host for requests to the provider. */
  caPem: z.string().max(65_536).optional(),
  /** The origins at which users may sign in. Empty: the console's domain and the addresses of the managers. */
  consoleUrls: z
    .array(
      SecureUrl.refine(
        (url) => URL.parse(url)?.origin === url,
        'must be an origin without a path, such as https://skep.example.com',
      ),
    )
    .max(16),
  /** Empty: `openid`, `profile` and `email`, and also `offline_access` and `groups` if the provider lists them. */
  scopes: z.array(z.string().regex(/^[!#-[\]-~]{1,256}$/, 'must be one scope, without spaces')).max(32),
  /** Sends `prompt=consent`, without which some providers issue no refresh token. */
  promptsForConsent: z.boolean(),
  usernameClaim: ClaimName,
  /** The values of all these claims are the user's groups. */
  groupsClaims: z.array(ClaimName).max(8),
  /** If not empty, a user needs one of these groups. If empty, a user needs a mapped role or a role binding. */
  allowedGroups: z.array(SsoGroup).max(200),
  /** If not empty, a user needs a verified email address in one of these domains, or at Google the claim `hd`. */
  allowedDomains: z
    .array(z.string().regex(/^[a-z0-9.-]{1,253}$/, 'must be a lowercase domain such as example.com'))
    .max(64),
  /** A user gets the highest cluster role of their groups. Without one, the user is a project member. */
  roleMappings: z.array(z.strictObject({ group: SsoGroup, role: UserRole })).max(200),
  /** How often the leader verifies each user with the provider. A user without a refresh token must sign in this often. */
  checkIntervalMs: z
    .int()
    .min(10_000, 'must be at least 10 seconds')
    .max(86_400_000, 'must be at most 24 hours'),
  /** How long a user with a refresh token keeps access after the provider last confirmed it. */
  gracePeriodMs: z
    .int()
    .min(60_000, 'must be at least 1 minute')
    .max(30 * 86_400_000, 'must be at most 30 days'),
});
export type SsoOptions = z.infer<typeof SsoOptions>;

export const SsoSettings = z.strictObject({
  ...SsoOptions.shape,
  /** Absent for a public client. */
  encryptedClientSecret: z.string().optional(),
});
export type SsoSettings = z.infer<typeof SsoSettings>;

/** The results of the current leader's requests to the provider. It is empty until the first has ended. */
export const SsoStatus = z.strictObject({
  checkedAtMs: z.int().optional(),
  /** Present if the provider is unreachable or rejects the client, or a user cannot be verified. */
  error: z.string().optional(),
  failingSinceMs: z.int().optional(),
});
export type SsoStatus = z.infer<typeof SsoStatus>;

export const GOOGLE_ISSUER = 'https://accounts.google.com';
