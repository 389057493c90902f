import { X509Certificate } from 'node:crypto';
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from 'node:tls';

import { processTimers } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import {
  RpcClient,
  caDigest,
  digestOfToken,
  isOnlyExpired,
  toPem,
  type RpcRequest,
  type RpcResponse,
} from '@skep/wire';

import type { NodeTls } from './identity-store.ts';
import { managerTlsOptions, openManagerSocket } from './manager-client.ts';

export type IssuedIdentity = RpcResponse<'join'>;

/** The last certificate of the chain a server sent. */
function rootOf(certificate: DetailedPeerCertificate): DetailedPeerCertificate {
  let current = certificate;
  while (
    (current.issuerCertificate as DetailedPeerCertificate | undefined) !== undefined &&
    current.issuerCertificate !== current
  ) {
    current = current.issuerCertificate;
  }
  return current;
}

/**
 * Authenticates the manager at the other end of a joining connection: the root of its chain must have the digest in
 * the token, and must have signed a manager's certificate.
 */
function checkServer(socket: TLSSocket, expected: string): void {
  const leaf = socket.getPeerCertificate(true);
  const root = new X509Certificate(rootOf(leaf).raw);
  const actual = caDigest(toPem('CERTIFICATE', root.raw));
  if (actual !== expected) {
    throw new SwarmError(
      'unauthenticated',
      `remote CA does not match fingerprint. Expected: ${expected}, Actual: ${actual}`,
    );
  }
  const certificate = new X509Certificate(leaf.raw);
  if (!certificate.verify(root.publicKey) || leaf.subject.OU !== 'swarm-manager') {
    throw new SwarmError('unauthenticated', 'the peer is not a manager of this cluster');
  }
}

/** Returns a client that verifies the manager with `verify`, which throws, before it sends anything. */
function verifyingClient(
  addrs: readonly string[],
  tls: ConnectionOptions,
  verify: (socket: TLSSocket) => void,
): RpcClient {
  if (addrs.length === 0) {
    throw new SwarmError('invalid_argument', 'no manager address specified');
  }
  return new RpcClient({
    timers: processTimers,
    managers: () => addrs,
    dialer: () => (addr, endpoint) => {
      const socket = openManagerSocket(addr, endpoint, tls);
      return socket.on('upgrade', (response) => {
        try {
          verify(response.socket as TLSSocket);
        } catch (error) {
          socket.emit('error', error);
          socket.terminate();
        }
      });
    },
  });
}

/**
 * Joins with a token: asks one of the managers for a certificate.
 * @throws SwarmError `invalid_argument` "invalid join token", `unauthenticated` when the root is another one,
 *   `permission_denied` for a token that is not (any more) valid, `unavailable` when nobody answers.
 */
export async function joinWithToken(
  addrs: readonly string[],
  request: RpcRequest<'join'> & { readonly token: string },
): Promise<IssuedIdentity> {
  const digest = digestOfToken(request.token);
  const tls = { rejectUnauthorized: false, minVersion: 'TLSv1.3' } as const;
  const client = verifyingClient(addrs, tls, (socket) => checkServer(socket, digest));
  return client.call('join', { ...request, token: request.token.trim() });
}

/**
 * Renews this node's certificate; the role in it is what the managers have decided. A node whose own has expired also asks
 * a manager whose has: the whole cluster may have been off.
 */
export async function renewCertificate(
  addrs: readonly string[],
  tls: NodeTls,
  request: Pick<RpcRequest<'renewCertificate'>, 'csrPem' | 'hostname'>,
): Promise<IssuedIdentity> {
  const isReturning = hasMerelyExpired(tls.certificatePem, tls.caPem);
  const connect = managerTlsOptions(tls);
  const client = verifyingClient(addrs, { ...connect, rejectUnauthorized: !isReturning }, (socket) =>
    checkReturn(socket, tls.caPem, connect),
  );
  const issued = await client.call('renewCertificate', request);
  checkRenewed(issued, tls);
  return issued;
}

function hasMerelyExpired(certificate: string | Buffer, caPem: string): boolean {
  return isOnlyExpired(new X509Certificate(certificate), new X509Certificate(caPem), Date.now());
}

/** @throws SwarmError `unauthenticated` when there is more against the other end than the date of its certificate. */
function checkReturn(socket: TLSSocket, caPem: string, { checkServerIdentity }: ConnectionOptions): void {
  if (socket.authorized) {
    return;
  }
  const certificate = socket.getPeerCertificate();
  const problem = hasMerelyExpired(certificate.raw, caPem)
    ? checkServerIdentity?.('', certificate)
    : new SwarmError('unauthenticated', String(socket.authorizationError));
  if (problem !== undefined) {
    throw problem;
  }
}

/** What counts is what the cluster's authority has signed, not who has sent it. */
function checkRenewed({ certificatePem, role }: IssuedIdentity, before: NodeTls): void {
  const certificate = new X509Certificate(certificatePem);
  const { subject } = certificate.toLegacyObject();
  const own = new X509Certificate(before.certificatePem).toLegacyObject().subject;
  const isSigned = certificate.verify(new X509Certificate(before.caPem).publicKey);
  if (!isSigned || subject.CN !== own.CN || subject.OU !== `swarm-${role}`) {
    throw new SwarmError(
      'unauthenticated',
      'the certificate that the manager sent does not belong to this node',
    );
  }
}
