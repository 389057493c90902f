import { z } from 'zod';

import { FloatingIpHook } from '@skep/model/floating-ip';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';
import { WebhookUrl } from './notifications.ts';

const hookShape = FloatingIpHook.omit({ encryptedToken: true }).shape;

export const FloatingIpView = z.object({
  address: z.string(),
  /** Absent with VRRP. The token is never returned. */
  hook: z.object(hookShape).optional(),
  /** The proxy nodes. */
  nodes: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      /**
       * `holding`, `standby`, `unhealthy`, `drained`, `unreachable`, `pending` (it has not reported yet) or `excluded` (it
       * cannot hold the address).
       */
      state: z.string(),
      /** The node's problem, with the remedy. */
      message: z.string().optional(),
    }),
  ),
  /** The findings about the address, with their remedies, in the language of `Accept-Language`. */
  problems: z.array(z.object({ code: z.string(), severity: z.string(), message: z.string() })),
});
export type FloatingIpView = z.infer<typeof FloatingIpView>;

const common = { path: '/proxy/floating-ip', tag: 'domains', scope: 'cluster' } as const;

export const floatingIpEndpoints = {
  getFloatingIp: endpoint({
    ...common,
    method: 'GET',
    summary: 'Get the floating IP and its state on each proxy node. `item` is null if none is set',
    access: 'cluster.read',
    isAtLeader: true,
    response: z.object({ item: FloatingIpView.nullable() }),
  }),
  putFloatingIp: endpoint({
    ...common,
    method: 'PUT',
    summary: 'Set the floating IP. It moves by VRRP, or with `hook` through the API of a provider',
    access: 'cluster.write',
    body: z.strictObject({
      address: z.string().max(64),
      hook: z
        .strictObject({
          ...hookShape,
          statusUrl: WebhookUrl.max(2048),
          assignUrl: WebhookUrl.max(2048),
          /** If omitted, the stored token stays. That requires the same URLs and CA certificate. */
          token: z
            .string()
            .max(8192)
            .regex(/^[!-~]+$/, 'must be ASCII text without spaces or line breaks')
            .optional(),
        })
        .optional(),
    }),
    response: changed(FloatingIpView),
    example: { address: '192.168.1.50' },
  }),
  removeFloatingIp: endpoint({
    ...common,
    method: 'DELETE',
    summary: 'Remove the floating IP from the nodes',
    access: 'cluster.write',
    response: Removed,
  }),
};
