import { z } from 'zod';

import { Heartbeat, HeartbeatStatus } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';
import { WebhookUrl } from './notifications.ts';

/** The heartbeat settings and status, with only the host of the URL. */
export const HeartbeatView = z.strictObject({
  ...Heartbeat.omit({ encryptedUrl: true }).shape,
  ...HeartbeatStatus.shape,
});
export type HeartbeatView = z.infer<typeof HeartbeatView>;

export const heartbeatEndpoints = {
  getHeartbeat: endpoint({
    method: 'GET',
    path: '/cluster/heartbeat',
    tag: 'cluster',
    summary: 'Get the heartbeat settings and the result of the last call. `item` is null if no URL is set',
    access: 'cluster.read',
    scope: 'cluster',
    isAtLeader: true,
    response: z.strictObject({ item: HeartbeatView.nullable() }),
  }),
  putHeartbeat: endpoint({
    method: 'PUT',
    path: '/cluster/heartbeat',
    tag: 'cluster',
    summary:
      'Set the URL that the leader calls while it has a quorum. An omitted field keeps its value, but a new URL resets `caPem`',
    access: 'cluster.write',
    scope: 'cluster',
    body: z.strictObject({
      url: WebhookUrl.optional(),
      /** Initially one minute. */
      intervalMs: Heartbeat.shape.intervalMs.optional(),
      /** Requires `url`. */
      caPem: Heartbeat.shape.caPem,
    }),
    response: changed(HeartbeatView),
    example: { url: 'https://monitor.example.com/ping/4f1c9a', intervalMs: 60_000 },
  }),
  removeHeartbeat: endpoint({
    method: 'DELETE',
    path: '/cluster/heartbeat',
    tag: 'cluster',
    summary: 'Remove the heartbeat URL',
    access: 'cluster.write',
    scope: 'cluster',
    response: Removed,
  }),
  testHeartbeat: endpoint({
    method: 'POST',
    path: '/cluster/heartbeat/test',
    tag: 'cluster',
    summary: 'Call the heartbeat URL now. Returns the error if the call fails',
    access: 'cluster.write',
    scope: 'cluster',
    response: z.strictObject({ item: HeartbeatView }),
  }),
};
