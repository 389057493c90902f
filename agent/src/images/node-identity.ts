import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

import { parseRoots } from '@skep/io/root-cas';
import { SwarmError } from '@skep/kernel';
import type { ImagePeer } from '@skep/oci';
import { isIssuedBy, type ImageSource } from '@skep/wire';

import type { NodeTls } from '../cluster/identity-store.ts';
import { tlsOptionsOf } from '../cluster/manager-socket.ts';

const NODE_UNITS: readonly unknown[] = ['swarm-manager', 'swarm-worker'];

/**
 * Verifies a peer's certificate and returns its node ID. The TLS library cannot do this, because only managers have
 * server certificates and every node serves images.
 * @throws SwarmError `unauthenticated` if it is from another cluster or outside its validity period.
 */
export function nodeIdOf(
  certificate: X509Certificate | undefined,
  own: Pick<NodeTls, 'caPem' | 'certificatePem'>,
  nowMs: number,
): string {
  if (certificate === undefined || !isIssuedBy(certificate, parseRoots(own.caPem))) {
    throw new SwarmError('unauthenticated', "the peer's certificate was not issued by this cluster's CA");
  }
  if (certificate.validToDate.getTime() < nowMs || certificate.validFromDate.getTime() > nowMs) {
    throw new SwarmError(
      'unauthenticated',
      `the peer's certificate is only valid from ${certificate.validFrom} to ${certificate.validTo}`,
    );
  }
  const { subject } = certificate.toLegacyObject();
  const cluster = new X509Certificate(own.certificatePem).toLegacyObject().subject.O;
  if (subject.O !== cluster || !NODE_UNITS.includes(subject.OU) || typeof subject.CN !== 'string') {
    throw new SwarmError(
      'unauthenticated',
      "the peer's certificate does not belong to a node of this cluster",
    );
  }
  return subject.CN;
}

/** Returns the mutual TLS settings for pulling images from a node. */
export function sourceNode(
  { nodeId, addr, isRelay }: ImageSource,
  own: NodeTls,
  nowMs: () => number,
): ImagePeer {
  return {
    id: nodeId,
    addr,
    isRelay,
    tls: tlsOptionsOf(own),
    verify: (socket) => verifyPeer(socket, { nodeId, own, nowMs: nowMs() }),
  };
}

function verifyPeer(
  socket: TLSSocket,
  expected: { readonly nodeId: string; readonly own: NodeTls; readonly nowMs: number },
): Error | undefined {
  try {
    const found = nodeIdOf(socket.getPeerX509Certificate(), expected.own, expected.nowMs);
    return found === expected.nodeId
      ? undefined
      : new SwarmError('unauthenticated', `connected to node ${found}, but expected node ${expected.nodeId}`);
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}
