import type { MessagePort } from 'node:worker_threads';

import type { HeartbeatFault, RpcEndpoint } from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';

/** Opens a connection in the session thread. Closing `port` on either side ends it. */
export interface DialRequest {
  readonly addr: string;
  readonly tls: NodeTls;
  readonly endpoint: RpcEndpoint;
  readonly port: MessagePort;
  /** One shared counter of the bytes that are not yet written to the socket. */
  readonly unsentBytes: Int32Array;
  /** One shared counter that the main thread increments while it is not blocked. */
  readonly progress: Int32Array;
}

export type SocketCommand =
  | { readonly op: 'send'; readonly data: Uint8Array }
  | {
      readonly op: 'keepAlive';
      readonly heartbeat: Uint8Array;
      readonly ack: Uint8Array;
      readonly intervalMs: number;
      readonly stallMsMax: number;
    }
  | { readonly op: 'close'; readonly code: number | undefined };

export type SocketEvent =
  | { readonly op: 'open' }
  | { readonly op: 'message'; readonly data: Uint8Array }
  | { readonly op: 'fault'; readonly fault: HeartbeatFault }
  | { readonly op: 'rejected'; readonly statusCode: number | undefined }
  | { readonly op: 'error'; readonly error: unknown };
