import { z } from 'zod';

import { NotificationChannel, WebhookDestination } from '../audit/notification.ts';

/** The node label with a node's ID at the provider. */
export const SERVER_ID_LABEL = 'server-id';
/** Is replaced by the value of {@link SERVER_ID_LABEL} in a hook's assign request. */
export const SERVER_ID_PLACEHOLDER = '{server-id}';
/** Each VRRP peer needs its own priority, and the holder sends every advertisement to each of them. */
export const FLOATING_IP_MEMBERS_MAX = 32;

/** The two requests with which the leader controls the address at a provider. Both carry a bearer token. */
export const FloatingIpHook = z.strictObject({
  /** A GET request that returns JSON. */
  statusUrl: z.string().max(2048),
  /** The path of the server ID in that JSON, such as `floating_ip.server`. */
  statusField: z
    .string()
    .max(256)
    .regex(/^[\w-]+(\.[\w-]+)*$/, 'must be a path with dots, such as floating_ip.server'),
  /** A POST request with a JSON body. */
  assignUrl: z.string().max(2048),
  assignBody: z.string().max(4096),
  caPem: WebhookDestination.shape.caPem,
  /** Encrypted like the credentials of a notification channel. */
  encryptedToken: NotificationChannel.shape.sealed,
});
export type FloatingIpHook = z.infer<typeof FloatingIpHook>;

/** What a member observes. `holding` occurs only with VRRP, because a node cannot see what its provider routes. */
export const MemberState = z.enum(['holding', 'standby', 'unhealthy']);
export type MemberState = z.infer<typeof MemberState>;

/** A proxy node that can get the address. */
const FloatingIpMember = z.strictObject({
  nodeId: z.string(),
  /** With VRRP, its own address in the subnet of the floating IP. */
  peerAddress: z.string().optional(),
  /** Its last report. */
  state: MemberState.optional(),
});
export type FloatingIpMember = z.infer<typeof FloatingIpMember>;

/** An IPv4 address that follows a healthy proxy node. Users write `address` and `hook`, and the leader the rest. */
export const FloatingIp = z.strictObject({
  address: z.string(),
  /** Without a hook, the members elect the holder by VRRP. */
  hook: FloatingIpHook.optional(),
  members: z.array(FloatingIpMember).max(FLOATING_IP_MEMBERS_MAX),
  /** The node that last held the address. */
  holderId: z.string().optional(),
});
export type FloatingIp = z.infer<typeof FloatingIp>;

/** What the current leader knows from the provider. It is empty until the first request has ended. */
export interface FloatingIpHookStatus {
  /** The result of the last status request. Null if the address is not assigned. */
  readonly serverId?: string | null | undefined;
  /** Present if the last attempt to read or move the address failed. */
  readonly error?: string | undefined;
}
