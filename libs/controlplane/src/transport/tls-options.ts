import { constants } from 'node:crypto';
import {
  connect,
  type ConnectionOptions,
  type PeerCertificate,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';

import { SwarmError } from '@skep/kernel';

import { isValidExceptForDates, identityOf } from './peer-identity.ts';

/** The certificate, key and root CA, in PEM format. */
export interface TlsMaterial {
  readonly caPem: string;
  readonly certificatePem: string;
  readonly keyPem: string;
}

/** The identity that the server must present. */
export interface ExpectedManager {
  readonly clusterId: string;
  readonly nodeId?: string;
}

/** Returns the TLS settings that clients and the server share. TLS 1.3 is the minimum. */
export function contextOptions(tls: TlsMaterial): SecureContextOptions {
  return {
    ca: tls.caPem,
    cert: tls.certificatePem,
    key: tls.keyPem,
    minVersion: 'TLSv1.3',
    // Session resumption would skip the certificate exchange, and miss a renewed or revoked identity.
    secureOptions: constants.SSL_OP_NO_TICKET,
  };
}

/**
 * Returns the options for a connection to a manager. The host name is not verified. Instead, the certificate must be
 * issued by the cluster CA and have the cluster ID, the manager role and, if given, the expected node ID.
 */
export function clientOptions(tls: TlsMaterial, expected: ExpectedManager): ConnectionOptions {
  return {
    ...contextOptions(tls),
    rejectUnauthorized: true,
    // No SNI, because managers are addressed by IP.
    servername: '',
    checkServerIdentity: (_host, certificate) => verifyIdentity(certificate, expected),
  };
}

/** Like {@link clientOptions}, but accepts a server certificate that is valid apart from its dates. */
export function clientOptionsAllowingExpired(tls: TlsMaterial, expected: ExpectedManager): object {
  return {
    ...clientOptions(tls, expected),
    rejectUnauthorized: false,
    createConnection: (options: ConnectionOptions) => {
      // `path` is the HTTP path here, but `connect` would treat it as a Unix socket.
      const socket = connect({ ...options, path: undefined });
      socket.once('secureConnect', () => {
        const error = verifyPeer(socket, tls.caPem, expected);
        if (error !== undefined) {
          socket.destroy(error);
        }
      });
      return socket;
    },
  };
}

function verifyPeer(socket: TLSSocket, caPem: string, expected: ExpectedManager): Error | undefined {
  if (socket.authorized) {
    return undefined;
  }
  const certificate = socket.getPeerCertificate();
  return isValidExceptForDates(certificate.raw, caPem)
    ? verifyIdentity(certificate, expected)
    : new SwarmError('unauthenticated', String(socket.authorizationError));
}

function verifyIdentity(certificate: PeerCertificate, expected: ExpectedManager): SwarmError | undefined {
  const peer = identityOf(certificate);
  if (peer.role !== 'manager' || peer.clusterId !== expected.clusterId) {
    return new SwarmError('unauthenticated', 'the peer is not a manager of this cluster');
  }
  if (expected.nodeId !== undefined && peer.nodeId !== expected.nodeId) {
    return new SwarmError(
      'unauthenticated',
      `expected node ${expected.nodeId} at this address, but found node ${peer.nodeId}`,
    );
  }
  return undefined;
}
