import type { NodeRole } from '@skep/model';

/** A WebSocket path on the manager port, with the rules that apply to all of its connections. */
export interface RpcEndpoint {
  readonly path: string;
  readonly roles: readonly NodeRole[];
  readonly clientCertificate: 'required' | 'optional' | 'mayBeExpired';
  /** A clone has the certificate of its original, and must not act in the original's name. */
  readonly rejectsClones: boolean;
  /** The field that selects the call. An `op` endpoint sends its errors without `t: 'refused'`. */
  readonly tag: 't' | 'op';
  readonly connectTimeoutMs: number;
  /** Replaces `connectTimeoutMs` once the host has accepted the TCP connection. */
  readonly handshakeTimeoutMs?: number;
  readonly frameBytesMax: number;
  /** Requests per connection. With 1, the server closes the connection after the response. */
  readonly requestsMax: number;
  /** The longest wait for a request. */
  readonly idleTimeoutMs?: number;
  readonly connectionsPerNode?: { readonly max: number; readonly reason: string };
  /** Whether a call on a long-lived connection searches for the leader again after a transient error. */
  readonly reconnects?: boolean;
  /** How the server logs a failed call. */
  readonly failureLog?: {
    readonly component: string;
    readonly level: 'debug' | 'info' | 'warn';
    readonly message: string;
  };
}

/** The largest frame that a manager accepts on an endpoint, unless the endpoint sets a lower limit. */
export const CHANNEL_FRAME_BYTES_MAX = 16 * 1024 * 1024;

const DEFAULTS = {
  roles: ['manager', 'worker'],
  clientCertificate: 'required',
  rejectsClones: true,
  tag: 't',
  connectTimeoutMs: 3_000,
  frameBytesMax: CHANNEL_FRAME_BYTES_MAX,
  requestsMax: Infinity,
} as const;
const ONE_REQUEST = { ...DEFAULTS, requestsMax: 1, idleTimeoutMs: 10_000 } as const;
const CA = {
  ...ONE_REQUEST,
  connectTimeoutMs: 10_000,
  failureLog: { component: 'ca', level: 'warn', message: 'certificate request rejected' },
} as const;

export const RPC_ENDPOINTS = {
  /**
   * The dispatcher detects clones here, and reports the conflict to them. After a failover, all nodes connect at once,
   * and one that gave up early would only add another handshake.
   */
  session: { ...DEFAULTS, path: '/session', rejectsClones: false, handshakeTimeoutMs: 10_000 },
  followers: { ...DEFAULTS, path: '/channel', roles: ['manager'], connectTimeoutMs: 5_000 },
  join: { ...CA, path: '/ca/join', clientCertificate: 'optional', rejectsClones: false },
  /** A node that was off for longer than its certificate's lifetime has no other proof of identity. */
  renewal: { ...CA, path: '/ca/renew', clientCertificate: 'mayBeExpired' },
  credentials: {
    ...ONE_REQUEST,
    path: '/registry/login',
    failureLog: { component: 'logins', level: 'info', message: 'failed to provide registry credentials' },
  },
  attachments: {
    ...ONE_REQUEST,
    path: '/networks/attachments',
    failureLog: {
      component: 'attachments',
      level: 'info',
      message: 'failed to attach the containers of a node',
    },
  },
  /** The connection holds the registry pull lease, and is idle for as long as the pull takes. */
  images: {
    ...DEFAULTS,
    path: '/images/place',
    requestsMax: 1_000,
    idleTimeoutMs: 15 * 60_000,
    connectionsPerNode: { max: 64, reason: 'a node may request at most 64 images at a time' },
    reconnects: true,
    failureLog: { component: 'images', level: 'debug', message: 'rejected an image request' },
  },
  audit: {
    ...ONE_REQUEST,
    path: '/audit',
    frameBytesMax: 1024 * 1024,
    connectionsPerNode: { max: 4, reason: 'a node may send at most 4 audit batches at a time' },
  },
  volumes: { ...ONE_REQUEST, path: '/volumes' },
  floatingIp: { ...ONE_REQUEST, path: '/floating-ip', frameBytesMax: 1024 },
  upgrade: { ...DEFAULTS, path: '/upgrade' },
  /** Served by the Raft thread. */
  membership: {
    ...ONE_REQUEST,
    path: '/raft/rpc',
    roles: ['manager'],
    rejectsClones: false,
    tag: 'op',
    connectTimeoutMs: 10_000,
    frameBytesMax: 256 * 1024,
  },
} as const satisfies Record<string, RpcEndpoint>;
