import { z } from 'zod';

import {
  MailDestination,
  NotificationChannel,
  NotificationChannelName,
  WebhookDestination,
  notificationFilterShape,
} from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';

const { least, ...otherFilters } = notificationFilterShape;
const filterShape = { minSeverity: least, ...otherFilters };

export const WebhookUrl = z
  .string()
  .max(4096)
  .regex(/^https?:\/\/[^\s@]+$/, 'must be an http:// or https:// URL without credentials')
  .refine((url) => URL.canParse(url), 'must be a URL such as https://hooks.example.com/team');

const Webhook = z.strictObject({
  ...WebhookDestination.omit({ form: true }).shape,
  format: WebhookDestination.shape.form,
});

/** A notification channel without its credentials: no password, no signing key, and only the host of a webhook's URL. */
export const NotificationChannelView = z.strictObject({
  name: NotificationChannelName,
  destination: z.discriminatedUnion('type', [Webhook, MailDestination]),
  ...filterShape,
  setAtMs: NotificationChannel.shape.setAtMs,
  /** The number of queued messages. */
  waiting: z.int(),
  /** The last successful delivery since this manager became the leader. */
  sentAtMs: z.int().optional(),
  /** The error of the last failed delivery. */
  error: z.string().optional(),
  failedAtMs: z.int().optional(),
});
export type NotificationChannelView = z.infer<typeof NotificationChannelView>;

const params = z.strictObject({ channel: NotificationChannelName });

export const notificationEndpoints = {
  listNotificationChannels: endpoint({
    method: 'GET',
    path: '/cluster/notification-channels',
    tag: 'cluster',
    summary: 'List notification channels and their delivery status',
    access: 'cluster.read',
    scope: 'cluster',
    isAtLeader: true,
    response: z.strictObject({ items: z.array(NotificationChannelView) }),
  }),
  putNotificationChannel: endpoint({
    method: 'PUT',
    path: '/cluster/notification-channels/:channel',
    tag: 'cluster',
    summary:
      'Create or update a webhook or email channel. An omitted URL, signing key or password keeps its value',
    access: 'cluster.write',
    scope: 'cluster',
    params,
    body: z.strictObject({
      destination: z.discriminatedUnion('type', [
        z.strictObject({
          ...Webhook.omit({ host: true }).shape,
          /** Defaults to the URL of the existing channel. */
          url: WebhookUrl.optional(),
          /** The key for the `x-skep-signature-256` header. Null disables signing. */
          signingKey: z.string().min(8).max(1024).nullable().optional(),
        }),
        z.strictObject({ ...MailDestination.shape, password: z.string().min(1).max(4096).optional() }),
      ]),
      ...filterShape,
    }),
    response: changed(NotificationChannelView),
    example: {
      destination: { type: 'webhook', format: 'slack', url: 'https://hooks.example.com/services/team' },
      minSeverity: 'warning',
      language: 'en',
    },
  }),
  removeNotificationChannel: endpoint({
    method: 'DELETE',
    path: '/cluster/notification-channels/:channel',
    tag: 'cluster',
    summary: 'Remove a notification channel',
    access: 'cluster.write',
    scope: 'cluster',
    params,
    response: Removed,
  }),
  testNotificationChannel: endpoint({
    method: 'POST',
    path: '/cluster/notification-channels/:channel/test',
    tag: 'cluster',
    summary: 'Send a test notification. Returns the delivery error if it fails',
    access: 'cluster.write',
    scope: 'cluster',
    params,
    response: z.strictObject({ item: NotificationChannelView }),
  }),
};
