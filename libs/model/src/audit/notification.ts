import { z } from 'zod';

import { EventRecord } from './history.ts';

export const NotificationKind = z.enum([
  'service',
  'rollout',
  'node',
  'manager',
  'backup',
  'certificate',
  'disk',
]);
export type NotificationKind = z.infer<typeof NotificationKind>;

export const NotificationSeverity = EventRecord.shape.severity;
export type NotificationSeverity = z.infer<typeof NotificationSeverity>;

export const NotificationChannelName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/,
    'must be 1 to 63 letters, digits, dots, dashes and underscores, and start with a letter or digit',
  );

const HostName = z
  .string()
  .max(253)
  .regex(
    /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$|^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*$/,
    'must be a hostname or IP address, without a port',
  );

const MailAddress = z
  .string()
  .max(320)
  .regex(/^[^\s@<>,;:"\\]+@[^\s@<>,;:"\\]+$/, 'must be an email address such as ops@example.com');

/**
 * The payload format. `json` is Skep's own, and the others are for chat services. Mattermost and Rocket.Chat accept
 * Slack's.
 */
export const WebhookFormat = z.enum(['json', 'slack', 'discord']);
export type WebhookFormat = z.infer<typeof WebhookFormat>;

/** A webhook destination. Users see only its host, because the rest of the URL is often a secret. */
export const WebhookDestination = z.strictObject({
  type: z.literal('webhook'),
  form: WebhookFormat,
  host: z.string().max(300),
  /** CA certificates that replace the system's. */
  caPem: z.string().max(65_536).optional(),
});
export type WebhookDestination = z.infer<typeof WebhookDestination>;

/** An email destination: SMTP server, sender and recipients. */
export const MailDestination = z.strictObject({
  type: z.literal('email'),
  host: HostName,
  port: z.int().min(1).max(65_535),
  /** `tls` is implicit TLS (port 465), `starttls` is mandatory STARTTLS (587), and `none` allows no authentication. */
  security: z.enum(['tls', 'starttls', 'none']),
  username: z.string().min(1).max(320).optional(),
  from: MailAddress,
  to: z.array(MailAddress).min(1).max(20),
  caPem: z.string().max(65_536).optional(),
});
export type MailDestination = z.infer<typeof MailDestination>;

/** The fields that select the alerts of a channel. */
export const notificationFilterShape = {
  /** The minimum severity. */
  least: NotificationSeverity,
  language: z.enum(['en', 'fr']),
  /** The default is all kinds. */
  kinds: z.array(NotificationKind).min(1).max(10).optional(),
  /** Limits service alerts to these stacks. Other alerts are not affected. */
  stacks: z.array(z.string().min(1).max(255)).min(1).max(100).optional(),
};

/** A destination (`place`) for alerts, with its filter. */
export const NotificationChannel = z.strictObject({
  name: NotificationChannelName,
  place: z.discriminatedUnion('type', [WebhookDestination, MailDestination]),
  ...notificationFilterShape,
  setAtMs: z.int(),
  /** The URL, signing key and password, encrypted. */
  sealed: z.string().max(32_768),
});
export type NotificationChannel = z.infer<typeof NotificationChannel>;

/** An alert for which a notification was sent. */
export const SentAlert = z.strictObject({
  atMs: z.int(),
  severity: NotificationSeverity,
  /** When it was reported as resolved. */
  overMs: z.int().optional(),
  /** How many times it fired again shortly after that (flapping). */
  times: z.int().optional(),
});
export type SentAlert = z.infer<typeof SentAlert>;

/** A message that its channel has not accepted yet. */
export const QueuedMessage = z.strictObject({
  id: z.string(),
  channel: z.string(),
  /** The rendered message, as JSON. */
  body: z.string(),
});
export type QueuedMessage = z.infer<typeof QueuedMessage>;

/** The delivery state, with the sent alerts in `things`. It is replicated, so that a new leader repeats no alert. */
export const NotificationState = z.strictObject({
  things: z.record(z.string(), SentAlert),
  /** The send times of the last hour, for rate limiting. */
  sentMs: z.array(z.int()),
  /** When the last rate limit notice was sent. */
  heldMs: z.int().optional(),
  /** Oldest first. */
  queue: z.array(QueuedMessage).optional(),
});
export type NotificationState = z.infer<typeof NotificationState>;
