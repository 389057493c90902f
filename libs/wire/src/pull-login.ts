import { z } from 'zod';

import { RegistryCredentials } from '@skep/model';

/** The forms may grow: what one side does not know it passes over. */
export const PullLoginRequest = z.object({
  t: z.literal('pullLogin'),
  /** The task that needs the image: one of the asking node. */
  taskId: z.string(),
  image: z.string().max(1024),
  /** Logins that the registry has refused for this pull. */
  refused: z.array(z.string()).max(100),
});

/** Never logged, and kept for the pull alone. */
export const PullLogin = z.object({ id: z.string(), credentials: RegistryCredentials });
export type PullLogin = z.infer<typeof PullLogin>;

/** Has no `login` if no credentials are left to try. */
export const PullLoginResponse = z.object({ t: z.literal('login'), login: PullLogin.optional() });
