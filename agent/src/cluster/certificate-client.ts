import { X509Certificate } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import type { ConnectionOptions, DetailedPeerCertificate, TLSSocket } from 'node:tls';

import { parseRoots } from '@skep/io/root-cas';
import { processTimers } from '@skep/io/timers';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { SESSION_LEVEL } from '@skep/model';
import { isInPools } from '@skep/model/address-pools';
import { DEFAULT_ADDRESS_POOLS } from '@skep/model/defaults';
import {
  RpcClient,
  caDigest,
  digestOfToken,
  isIssuedBy,
  isOnlyOutsideValidity,
  toPem,
  type RpcRequest,
  type RpcResponse,
} from '@skep/wire';

import type { NodeTls } from './identity-store.ts';
import { managerTlsOptions, openManagerSocket } from './manager-socket.ts';

/** The default pools, and the start of Docker's default pool, which a cluster may also use. */
const USUAL_OVERLAY_RANGES = ['10.0.0.0/16', ...DEFAULT_ADDRESS_POOLS];

export type IssuedIdentity = RpcResponse<'join'>;
export type JoinChecks = Pick<RpcRequest<'joinInfo'>, 'check' | 'dataPathAddr'>;

/** Returns the last certificate of a server's chain. */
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
 * Authenticates a manager during a join. Its root CA must match the digest in the token and must have signed its
 * manager certificate.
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
      // The manager reads this node's session level from the query string.
      const path = `${endpoint.path}?level=${String(SESSION_LEVEL)}`;
      const socket = openManagerSocket(addr, { ...endpoint, path }, tls);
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
 * Requests a node certificate from a manager with a join token.
 * @throws SwarmError `invalid_argument` for a malformed token, `unauthenticated` for another root CA,
 * `permission_denied` for an invalid or rotated token, `unavailable` if no manager responds.
 */
export async function joinWithToken(
  addrs: readonly string[],
  request: RpcRequest<'join'> & { readonly token: string },
): Promise<IssuedIdentity> {
  return joinClient(addrs, request.token).call('join', { ...request, token: request.token.trim() });
}

/** Returns what a host must check before it joins. @throws as {@link joinWithToken}. */
export async function fetchJoinInfo(
  addrs: readonly string[],
  token: string,
  checks: JoinChecks = {},
): Promise<RpcResponse<'joinInfo'>> {
  try {
    return await joinClient(addrs, token).call('joinInfo', { token: token.trim(), ...checks });
  } catch (error) {
    throw withOverlayHint(error);
  }
}

function joinClient(addrs: readonly string[], token: string): RpcClient {
  const digest = digestOfToken(token);
  const tls = { rejectUnauthorized: false, minVersion: 'TLSv1.3' } as const;
  return verifyingClient(addrs, tls, (socket) => checkServer(socket, digest));
}

/**
 * Renews this node's certificate, which carries the role that the managers have assigned. A node with an expired
 * certificate also accepts a manager with an expired one, because the entire cluster may have been offline. The same
 * applies to certificates that are not yet valid, because all clocks may have been ahead.
 */
export async function renewCertificate(
  addrs: readonly string[],
  tls: NodeTls,
  request: Pick<RpcRequest<'renewCertificate'>, 'csrPem' | 'hostname'>,
): Promise<IssuedIdentity> {
  const isExpired = isValidExceptForDates(tls.certificatePem, tls.caPem);
  const connect = managerTlsOptions(tls);
  const client = verifyingClient(addrs, { ...connect, rejectUnauthorized: !isExpired }, (socket) =>
    verifyAllowingExpiry(socket, tls.caPem, connect),
  );
  const issued = await client.call('renewCertificate', request);
  checkRenewed(issued, tls);
  return issued;
}

function isValidExceptForDates(certificate: string | Buffer, caPem: string): boolean {
  return isOnlyOutsideValidity(new X509Certificate(certificate), parseRoots(caPem), Date.now());
}

/**
 * @throws SwarmError `unauthenticated` if the peer's certificate fails verification for any reason but its dates.
 */
function verifyAllowingExpiry(
  socket: TLSSocket,
  caPem: string,
  { checkServerIdentity }: ConnectionOptions,
): void {
  if (socket.authorized) {
    return;
  }
  const certificate = socket.getPeerCertificate();
  const problem = isValidExceptForDates(certificate.raw, caPem)
    ? checkServerIdentity?.('', certificate)
    : new SwarmError('unauthenticated', String(socket.authorizationError));
  if (problem !== undefined) {
    throw problem;
  }
}

/** Verifies that the cluster CA issued the certificate to this node, regardless of which peer sent it. */
function checkRenewed({ certificatePem, role }: IssuedIdentity, before: NodeTls): void {
  const certificate = new X509Certificate(certificatePem);
  const { subject } = certificate.toLegacyObject();
  const own = new X509Certificate(before.certificatePem).toLegacyObject().subject;
  const isSigned = isIssuedBy(certificate, parseRoots(before.caPem));
  if (!isSigned || subject.CN !== own.CN || subject.OU !== `swarm-${role}`) {
    throw new SwarmError(
      'unauthenticated',
      'the certificate that the manager sent does not belong to this node',
    );
  }
}

/** Adds a possible cause to a failed join. A manager cannot respond to an address in one of its overlay subnets. */
function withOverlayHint(error: unknown): unknown {
  const address = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && isInPools(`${one.address}/32`, USUAL_OVERLAY_RANGES))?.address;
  return address !== undefined &&
    (isSwarmError(error, 'unavailable') || isSwarmError(error, 'deadline_exceeded'))
    ? new SwarmError(
        error.code,
        `${error.message}; if the port is open, check with "swarm network ls" on a manager that no overlay subnet contains ${address}`,
        { cause: error, details: error.details },
      )
    : error;
}
