import { constants } from 'node:crypto';
import {
  connect,
  type ConnectionOptions,
  type PeerCertificate,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';

import { SwarmError } from '@skep/kernel';

import type { TlsMaterial } from '../driver/raft-handle.ts';
import { hasMerelyExpired, identityOf } from './peer-identity.ts';

/** The manager that is to answer. */
export interface ExpectedManager {
  readonly clusterId: string;
  readonly nodeId?: string;
}

/** What both sides of the manager port agree on: TLS 1.3 and nothing older. */
export function contextOptions(tls: TlsMaterial): SecureContextOptions {
  return {
    ca: tls.caPem,
    cert: tls.certificatePem,
    key: tls.keyPem,
    minVersion: 'TLSv1.3',
    // A resumed session would skip the certificates, and with them a renewed or revoked identity.
    secureOptions: constants.SSL_OP_NO_TICKET,
  };
}

/**
 * Options for a connection to a manager. The name in the address proves nothing: what counts is that the certificate
 * comes from the cluster's authority, names the cluster, is a manager's, and is the expected node's where one is.
 */
export function clientOptions(tls: TlsMaterial, expected: ExpectedManager): ConnectionOptions {
  return {
    ...contextOptions(tls),
    rejectUnauthorized: true,
    // Addresses are no names: no server name is sent.
    servername: '',
    checkServerIdentity: (_host, certificate) => identityProblem(certificate, expected),
  };
}

/** As `clientOptions`, for a manager whose certificate may have expired: that alone is no reason to refuse it. */
export function patientClientOptions(tls: TlsMaterial, expected: ExpectedManager): object {
  return {
    ...clientOptions(tls, expected),
    rejectUnauthorized: false,
    createConnection: (options: ConnectionOptions) => {
      // `path` is that of the request here, and would be a local socket there.
      const socket = connect({ ...options, path: undefined });
      socket.once('secureConnect', () => {
        const problem = problemOf(socket, tls.caPem, expected);
        if (problem !== undefined) {
          socket.destroy(problem);
        }
      });
      return socket;
    },
  };
}

function problemOf(socket: TLSSocket, caPem: string, expected: ExpectedManager): Error | undefined {
  if (socket.authorized) {
    return undefined;
  }
  const certificate = socket.getPeerCertificate();
  return hasMerelyExpired(certificate.raw, caPem)
    ? identityProblem(certificate, expected)
    : new SwarmError('unauthenticated', String(socket.authorizationError));
}

function identityProblem(certificate: PeerCertificate, expected: ExpectedManager): SwarmError | undefined {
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
