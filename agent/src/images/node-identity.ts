import { X509Certificate } from 'node:crypto';
import type { ConnectionOptions, TLSSocket } from 'node:tls';

import { SwarmError } from '@skep/kernel';

import type { ImageSourceNode } from '../engine/api/shared-images.ts';
import type { NodeTls } from '../worker/state/identity-store.ts';

const NODE_UNITS: readonly unknown[] = ['swarm-manager', 'swarm-worker'];

/**
 * The id of the node that a certificate speaks for. All of it is looked at here: TLS takes only managers for servers, and
 * every node gives images.
 * @throws SwarmError `unauthenticated` when it is not one of our cluster, or its time is over.
 */
export function nodeIdOf(
  certificate: X509Certificate | undefined,
  own: Pick<NodeTls, 'caPem' | 'certificatePem'>,
  nowMs: number,
): string {
  const authority = new X509Certificate(own.caPem);
  if (
    certificate === undefined ||
    !certificate.checkIssued(authority) ||
    !certificate.verify(authority.publicKey)
  ) {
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

/** How a node is reached for its images, with our own certificate. */
export function sourceNode(
  { nodeId, addr }: { readonly nodeId: string; readonly addr: string },
  own: NodeTls,
  nowMs: () => number,
): ImageSourceNode {
  const tls: ConnectionOptions = {
    ca: own.caPem,
    cert: own.certificatePem,
    key: own.keyPem,
    minVersion: 'TLSv1.3',
  };
  return {
    id: nodeId,
    addr,
    tls,
    refuse: (socket) => refusal(socket, { nodeId, own, nowMs: nowMs() }),
  };
}

function refusal(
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
