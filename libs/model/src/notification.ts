import { z } from 'zod';

import { EventRecord } from './history.ts';

/** What a message is about. */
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

/** `json` is Skep's own body; the others are those of chat rooms. Mattermost and Rocket.Chat take Slack's. */
export const WebhookForm = z.enum(['json', 'slack', 'discord']);
export type WebhookForm = z.infer<typeof WebhookForm>;

/** An address that gets a POST. Of the address people see the host alone: the rest of it often is the key to a chat room. */
export const WebhookPlace = z.strictObject({
  type: z.literal('webhook'),
  form: WebhookForm,
  host: z.string().max(300),
  /** Certificates to trust in place of the known authorities. */
  caPem: z.string().max(65_536).optional(),
});
export type WebhookPlace = z.infer<typeof WebhookPlace>;

/** A mail server, and who writes to whom. */
export const MailPlace = z.strictObject({
  type: z.literal('email'),
  host: HostName,
  port: z.int().min(1).max(65_535),
  /** `tls` from the first byte (port 465), `starttls` before anything is said (587), or `none`, which takes no login. */
  security: z.enum(['tls', 'starttls', 'none']),
  username: z.string().min(1).max(320).optional(),
  from: MailAddress,
  to: z.array(MailAddress).min(1).max(20),
  caPem: z.string().max(65_536).optional(),
});
export type MailPlace = z.infer<typeof MailPlace>;

/** What a channel wants to hear. */
export const notificationFilterShape = {
  /** Nothing less grave. */
  least: NotificationSeverity,
  language: z.enum(['en', 'fr']),
  /** Absent: of every kind. */
  kinds: z.array(NotificationKind).min(1).max(10).optional(),
  /** Only about services of these stacks; what is not about a service is told all the same. */
  stacks: z.array(z.string().min(1).max(255)).min(1).max(100).optional(),
};

/** Where the cluster tells what happens. */
export const NotificationChannel = z.strictObject({
  name: NotificationChannelName,
  place: z.discriminatedUnion('type', [WebhookPlace, MailPlace]),
  ...notificationFilterShape,
  setAtMs: z.int(),
  /**
   * Address, signing key and password, encrypted: a manager of an earlier version tells every reader what it does not
   * know of the cluster object.
   */
  sealed: z.string().max(32_768),
});
export type NotificationChannel = z.infer<typeof NotificationChannel>;

/** Something that was told. */
export const ToldThing = z.strictObject({
  atMs: z.int(),
  severity: NotificationSeverity,
  /** When it was told to be well again. */
  overMs: z.int().optional(),
  /** How often it came back soon after that. */
  times: z.int().optional(),
});
export type ToldThing = z.infer<typeof ToldThing>;

/** What the leaders have told, so that the next one repeats nothing. */
export const Notified = z.strictObject({
  things: z.record(z.string(), ToldThing),
  /** When messages went out within the last hour. */
  sentMs: z.array(z.int()),
  /** When it was last said that there are too many. */
  heldMs: z.int().optional(),
});
export type Notified = z.infer<typeof Notified>;
