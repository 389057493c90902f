import { z } from 'zod';

/** The label of a secret that takes its value from Vault or OpenBao, as `PATH#KEY`. */
export const VAULT_LABEL = 'skep.vault';

export const DEFAULT_VAULT_INTERVAL_MS = 60_000;

const VaultPath = z
  .string()
  .max(256)
  .regex(/^[\w-]+(?:[./][\w-]+)*$/, 'must be a path such as team/shop, without a leading or final slash');

/** How the managers connect to the Vault or OpenBao server of a project. */
export const VaultSettings = z.strictObject({
  address: z
    .url({ protocol: /^https?$/, error: 'must be a URL such as https://vault.example.com:8200' })
    .max(1024)
    .regex(/^[^@?#]*$/, 'must not contain credentials, a query or a fragment'),
  namespace: VaultPath.optional(),
  /** CA certificates that replace the system's. */
  caPem: z.string().max(65_536).optional(),
  /** If absent, the credential is a token. Otherwise it is the secret ID of this AppRole. */
  appRole: z.strictObject({ roleId: z.string().min(1).max(256), mount: VaultPath.optional() }).optional(),
  /** The time between two checks for new values. The default is one minute. */
  intervalMs: z.int().min(5_000).max(86_400_000).optional(),
});
export type VaultSettings = z.infer<typeof VaultSettings>;

export const VaultConnection = VaultSettings.extend({ encryptedCredential: z.string() });
export type VaultConnection = z.infer<typeof VaultConnection>;

/** The result of the leader's last check of one secret. */
export interface VaultCheck {
  readonly checkedAtMs: number;
  readonly error?: { readonly message: string; readonly sinceMs: number } | undefined;
}
