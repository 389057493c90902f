import { X509Certificate } from 'node:crypto';
import type { PeerCertificate, TLSSocket } from 'node:tls';

import { parseRoots } from '@skep/io/root-cas';
import { SwarmError } from '@skep/kernel';
import { isOnlyOutsideValidity } from '@skep/wire';

import type { ChannelPeer, PeerRole } from './channel.ts';

const ROLE_OF_UNIT: Readonly<Record<string, PeerRole>> = {
  'swarm-manager': 'manager',
  'swarm-worker': 'worker',
};

/**
 * Reads the node ID (CN), role (OU) and cluster ID (O) of a certificate. It does not verify the chain.
 * @throws SwarmError `unauthenticated` if it is not a node certificate.
 */
export function identityOf(certificate: PeerCertificate): ChannelPeer {
  const { CN: nodeId, OU: unit, O: clusterId } = certificate.subject;
  const role = typeof unit === 'string' ? ROLE_OF_UNIT[unit] : undefined;
  if (typeof nodeId !== 'string' || typeof clusterId !== 'string' || role === undefined) {
    throw new SwarmError(
      'unauthenticated',
      'not a node certificate: it must have a CN, an O, and an OU of swarm-manager or swarm-worker',
    );
  }
  const certificatePem = new X509Certificate(certificate.raw).toString();
  return { nodeId, role, clusterId, certificatePem };
}

export function isValidExceptForDates(certificate: string | Buffer, caPem: string): boolean {
  return isOnlyOutsideValidity(new X509Certificate(certificate), parseRoots(caPem), Date.now());
}

/**
 * Returns the verified peer of an accepted connection, or undefined if it sent no certificate.
 * @throws SwarmError `unauthenticated` for a certificate of another CA or cluster.
 */
export function peerOf(
  socket: TLSSocket,
  expected: { readonly clusterId: string; readonly caPem: string; readonly takesExpired: boolean },
): ChannelPeer | undefined {
  const certificate = socket.getPeerCertificate();
  // An absent certificate is an empty object.
  if (Object.keys(certificate).length === 0) {
    return undefined;
  }
  const isExpired = !socket.authorized && isValidExceptForDates(certificate.raw, expected.caPem);
  if (!socket.authorized && !isExpired) {
    throw new SwarmError(
      'unauthenticated',
      `the certificate is not signed by this cluster's CA (${String(socket.authorizationError)})`,
    );
  }
  const peer = { ...identityOf(certificate), ...(isExpired ? { isExpired } : {}) };
  if (isExpired && !expected.takesExpired) {
    const { valid_from: from, valid_to: to } = certificate;
    const dates = Date.parse(from) > Date.now() ? `is not valid before ${from}` : `expired on ${to}`;
    throw new SwarmError(
      'unauthenticated',
      `the certificate of node ${peer.nodeId} ${dates}; it must be renewed first`,
    );
  }
  if (peer.clusterId !== expected.clusterId) {
    throw new SwarmError('unauthenticated', `the certificate belongs to another cluster (${peer.clusterId})`);
  }
  return peer;
}
