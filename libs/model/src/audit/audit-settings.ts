import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { NotificationChannel, WebhookDestination } from './notification.ts';

const DAY_MS = 86_400_000;
const RETENTION_RANGE = 'must be between 1 and 36500 days';

export const AUDIT_DESTINATIONS_MAX = 8;

/** The place of an audit entry in the Raft log and, if it has one, in the hash chain. */
const AuditPosition = z.strictObject({ logIndex: z.int(), seq: z.int(), number: z.int().optional() });
export type AuditPosition = z.infer<typeof AuditPosition>;

/** A receiver of all audit entries. */
export const AuditDestination = z.strictObject({
  id: z.string(),
  name: NotificationChannel.shape.name,
  /** `tcp`, `tls` and `udp` carry syslog messages. */
  protocol: z.enum(['tcp', 'tls', 'udp', 'webhook']),
  ...WebhookDestination.pick({ host: true, caPem: true }).shape,
  /** The URL and signing key of a webhook, encrypted like the credentials of a notification channel. */
  encryptedCredentials: NotificationChannel.shape.sealed.optional(),
  /** Forwarding begins after this position. */
  start: AuditPosition,
});
export type AuditDestination = z.infer<typeof AuditDestination>;

export const AuditSettings = z.strictObject({
  /** Entries are kept forever if it is absent. */
  retentionDays: z.int().min(1, RETENTION_RANGE).max(36_500, RETENTION_RANGE).optional(),
  /** Earlier retention settings may have removed the entries before this time. */
  expiredBeforeMs: z.int().optional(),
  destinations: z.array(AuditDestination).max(AUDIT_DESTINATIONS_MAX).optional(),
});
export type AuditSettings = z.infer<typeof AuditSettings>;

/** The progress of the destination with this ID. It is not in the cluster object, whose version would keep changing. */
export const AuditCursor = z.strictObject({
  ...objectMetaShape,
  /** The last entry that the receiver has accepted. */
  position: AuditPosition,
  /** Entries that were skipped because the leader no longer had them, and the time of the last skip. */
  lost: z.strictObject({ count: z.int(), atMs: z.int() }).optional(),
});
export type AuditCursor = z.infer<typeof AuditCursor>;

/** Returns the time before which retention may have removed entries, under the current or an earlier setting. */
export function expiredBeforeMsOf(settings: AuditSettings | undefined, nowMs: number): number | undefined {
  const { retentionDays, expiredBeforeMs } = settings ?? {};
  return retentionDays === undefined
    ? expiredBeforeMs
    : Math.max(expiredBeforeMs ?? 0, nowMs - retentionDays * DAY_MS);
}
