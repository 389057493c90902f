/* The session thread loads this module, so it must not import schemas, which take much memory. */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, type ConnectionOptions, type SecureContextOptions } from 'node:tls';

import { WebSocket } from 'ws';

import { SwarmError } from '@skep/kernel/errors';
import { CHANNEL_FRAME_BYTES_MAX, type RpcEndpoint } from '@skep/wire/endpoints';

import type { NodeTls } from './identity-store.ts';

const IDENTITIES_MAX = 256;
/** Loading a key and its certificates takes longer than a handshake. */
const optionsByIdentity = new Map<string, ConnectionOptions>();

export function openManagerSocket(addr: string, endpoint: RpcEndpoint, tls: ConnectionOptions): WebSocket {
  return new WebSocket(`wss://${addr}${endpoint.path}`, {
    ...(tls as object),
    handshakeTimeout: endpoint.connectTimeoutMs,
    finishRequest: (request) => {
      const { handshakeTimeoutMs = endpoint.connectTimeoutMs } = endpoint;
      request.once('socket', (socket) => socket.once('connect', () => socket.setTimeout(handshakeTimeoutMs)));
      request.end();
    },
    maxPayload: CHANNEL_FRAME_BYTES_MAX,
    perMessageDeflate: false,
    // Use a zero mask. Masking protects intermediaries (RFC 6455, section 10.3), and TLS excludes them.
    generateMask: () => undefined,
  });
}

/** Returns the options for mutual TLS 1.3 with this identity, as a client or as a server. */
export function tlsOptionsOf({ certificatePem, keyPem, caPem }: NodeTls): SecureContextOptions {
  return { ca: caPem, cert: certificatePem, key: keyPem, minVersion: 'TLSv1.3' };
}

/** Mutual TLS 1.3 with a manager of the same cluster. The host name proves nothing, so it is not verified. */
export function managerTlsOptions(tls: NodeTls): ConnectionOptions {
  const key = tls.certificatePem + tls.keyPem + tls.caPem;
  const options = optionsByIdentity.get(key) ?? createManagerTlsOptions(tls);
  if (optionsByIdentity.size >= IDENTITIES_MAX) {
    optionsByIdentity.clear();
  }
  optionsByIdentity.set(key, options);
  return options;
}

function createManagerTlsOptions(tls: NodeTls): ConnectionOptions {
  const own = new X509Certificate(tls.certificatePem).toLegacyObject();
  return {
    secureContext: createSecureContext(tlsOptionsOf(tls)),
    servername: '',
    checkServerIdentity: (_host, certificate) =>
      certificate.subject.OU === 'swarm-manager' && certificate.subject.O === own.subject.O
        ? undefined
        : new SwarmError('unauthenticated', 'the peer is not a manager of this cluster'),
  };
}
