import { z } from 'zod';

import { NotificationChannel, WebhookDestination } from '../audit/notification.ts';

const INTERVAL_RANGE = 'must be between 10 seconds and 24 hours';

/** A URL that the leader calls regularly, so that an external monitor notices when the calls stop. */
export const Heartbeat = z.strictObject({
  ...WebhookDestination.pick({ host: true, caPem: true }).shape,
  intervalMs: z.int().min(10_000, INTERVAL_RANGE).max(86_400_000, INTERVAL_RANGE),
  /** The URL, encrypted like the credentials of a notification channel. */
  encryptedUrl: NotificationChannel.shape.sealed,
});
export type Heartbeat = z.infer<typeof Heartbeat>;

/** The results of the current leader's calls. It is empty until the first call has ended. */
export const HeartbeatStatus = z.strictObject({
  /** The last successful call. */
  sentAtMs: z.int().optional(),
  /** Present if the last call failed. */
  error: z.string().optional(),
  failingSinceMs: z.int().optional(),
});
export type HeartbeatStatus = z.infer<typeof HeartbeatStatus>;
