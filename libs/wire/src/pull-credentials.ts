import { z } from 'zod';

import { RegistryCredentials } from '@skep/model';

/** Requests registry credentials for a pull. These schemas ignore unknown fields, for forward compatibility. */
export const PullCredentialsRequest = z.object({
  t: z.literal('pullLogin'),
  /** The task that needs the image. It must be assigned to the calling node. */
  taskId: z.string(),
  image: z.string().max(1024),
  /** The IDs of the credentials that the registry has rejected for this pull. */
  refused: z.array(z.string()).max(100),
});

/** Never logged, and held only for the duration of the pull. */
export const PullCredentials = z.object({ id: z.string(), credentials: RegistryCredentials });
export type PullCredentials = z.infer<typeof PullCredentials>;

/** Has no `login` if no credentials are left to try. */
export const PullCredentialsResponse = z.object({ t: z.literal('login'), login: PullCredentials.optional() });
