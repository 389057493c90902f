import { X509Certificate } from 'node:crypto';
import type { ConnectionOptions } from 'node:tls';

import { WebSocket } from 'ws';

import { processTimers } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { FRAME_BYTES_MAX, RpcClient, type RpcEndpoint, type RpcSocket } from '@skep/wire';

import { tlsOptionsOf, type NodeTls } from './identity-store.ts';

/** Starts to connect with this node's certificate. The simulator replaces it. */
export type DialManager = (addr: string, tls: NodeTls, endpoint: RpcEndpoint) => RpcSocket;

export const dialManager: DialManager = (addr, tls, endpoint) =>
  openManagerSocket(addr, endpoint, managerTlsOptions(tls));

export function openManagerSocket(addr: string, endpoint: RpcEndpoint, tls: ConnectionOptions): WebSocket {
  return new WebSocket(`wss://${addr}${endpoint.path}`, {
    ...(tls as object),
    handshakeTimeout: endpoint.connectTimeoutMs,
    maxPayload: FRAME_BYTES_MAX,
    perMessageDeflate: false,
    // Use a zero mask. Masking protects intermediaries (RFC 6455, section 10.3), and TLS excludes them.
    generateMask: () => undefined,
  });
}

/** Returns this node's RPC client. It reads the managers' addresses and the node's certificate for each call. */
export function managerClient(
  state: () => { readonly managers: readonly { readonly addr: string }[] },
  identity: () => Promise<NodeTls>,
): RpcClient {
  return new RpcClient({
    timers: processTimers,
    managers: () => state().managers.map(({ addr }) => addr),
    dialer: async () => {
      const tls = await identity();
      return (addr, endpoint) => dialManager(addr, tls, endpoint);
    },
  });
}

/** Mutual TLS 1.3 with a manager of the same cluster. The host name proves nothing, so it is not verified. */
export function managerTlsOptions(tls: NodeTls): ConnectionOptions {
  const own = new X509Certificate(tls.certificatePem).toLegacyObject();
  return {
    ...tlsOptionsOf(tls),
    servername: '',
    checkServerIdentity: (_host, certificate) =>
      certificate.subject.OU === 'swarm-manager' && certificate.subject.O === own.subject.O
        ? undefined
        : new SwarmError('unauthenticated', 'the peer is not a manager of this cluster'),
  };
}
