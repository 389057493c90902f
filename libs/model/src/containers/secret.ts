import { z } from 'zod';

import { Labels, objectMetaShape } from '../base/meta.ts';
import { PayloadName } from '../base/name.ts';
import { Templating } from '../base/task-template.ts';

/** The exclusive size limit of a secret, as in swarmkit. */
export const SECRET_BYTES_MAX = 512_000;

export const SecretSpec = z.strictObject({
  name: PayloadName,
  labels: Labels.optional(),
  templating: Templating.optional(),
});
export type SecretSpec = z.infer<typeof SecretSpec>;

/** A stored secret. Managers send the data only to nodes whose tasks use it, and no API returns it. */
export const Secret = z.strictObject({
  ...objectMetaShape,
  spec: SecretSpec,
  data: z.instanceof(Uint8Array),
  /**
   * Present after a user has rotated the secret of a stack: the digest of the value that the stack had deployed. No API
   * returns it.
   */
  declaredDigest: z.string().optional(),
  /** The services that have not yet been updated to this value from Vault. */
  pendingServiceIds: z.array(z.string()).optional(),
  /** Present after its removal, until no last good revision needs it. */
  pendingDelete: z.literal(true).optional(),
});
export type Secret = z.infer<typeof Secret>;
