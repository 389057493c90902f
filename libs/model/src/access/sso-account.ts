import { z } from 'zod';

/** Links a user to an account at the OpenID Connect provider. Only the issuer and the subject identify it. */
export const SsoAccount = z.strictObject({
  issuer: z.string(),
  subject: z.string(),
  /** For display only. */
  email: z.string().optional(),
  /** The verified domain of the account. */
  domain: z.string().optional(),
  /** When the provider last confirmed the account. */
  verifiedAtMs: z.int(),
  encryptedRefreshToken: z.string().optional(),
  /** Why the user has no access until the next sign-in. */
  suspension: z.string().optional(),
});
export type SsoAccount = z.infer<typeof SsoAccount>;
