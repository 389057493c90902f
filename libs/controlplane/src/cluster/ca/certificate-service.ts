import { SwarmError, defined, hostOf, parseIp, type Clock } from '@skep/kernel';
import { SESSION_LEVEL_MIN, type Cluster, type Node, type NodeRole } from '@skep/model';
import { DEFAULT_NODE_CERT_EXPIRY_NS } from '@skep/model/defaults';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { assertOutsideOverlays } from '@skep/orchestrator';
import { trustedRootsOf } from '@skep/orchestrator/admin/cluster/ca-rotation';
import { assertCanBecomeManager } from '@skep/orchestrator/admin/upgrades/cluster-version';
import { encryptionProblemsOf } from '@skep/orchestrator/features/networks/network-links';
import type { ReadTx } from '@skep/store';
import {
  UNSUPPORTED_AGENT,
  digestOfToken,
  type ManagerAddress,
  type RpcRequest,
  type RpcResponse,
} from '@skep/wire';
import type { Logger } from 'pino';

import type { ChangesState } from '../../consensus/state/state-access.ts';
import { reportedLevel, type Channel } from '../../transport/channel.ts';
import { notLeader } from '../../transport/leader-errors.ts';
import { reachableAddresses } from './address-check.ts';
import { keyFingerprintOf, mayRenewExpired, type IssuedCertificate, roleOfToken } from './authority.ts';
import { effectiveRole } from './effective-role.ts';
import type { ClientCertificate } from './external-ca.ts';
import { signNodeCertificate } from './signer.ts';

const NS_PER_MS = 1_000_000;

export interface CertificatePorts extends ChangesState {
  readonly clock: Clock;
  readonly log: Logger;
  readonly newId: () => string;
  managers(): readonly ManagerAddress[];
  leaderAddr(): string | undefined;
  /** Returns this manager's certificate, for an external CA. */
  clientCertificate(): ClientCertificate;
}

type CertificateRequest = RpcRequest<'join'>;
type CertificateResponse = RpcResponse<'join'>;

interface Grant {
  readonly nodeId: string;
  readonly role: NodeRole;
}

function permissionDenied(message: string): SwarmError {
  return new SwarmError('permission_denied', message);
}

/** A CA rotation may have entered its next phase while the certificate was signed. */
function assertSameRoots(tx: ReadTx, signedWith: Cluster): void {
  if (trustedRootsOf(tx.cluster() ?? signedWith) !== trustedRootsOf(signedWith)) {
    throw new SwarmError('unavailable', 'the root CA changed during the request; try again');
  }
}

/**
 * Issues certificates on the leader. A new node authenticates with a join token, a renewal with the old certificate.
 */
export class CertificateService {
  readonly #ports: CertificatePorts;

  constructor(ports: CertificatePorts) {
    this.#ports = ports;
  }

  #cluster(): Cluster {
    const cluster = this.#ports.view((tx) => tx.cluster());
    if (cluster === undefined) {
      throw notLeader(this.#ports.leaderAddr());
    }
    return cluster;
  }

  /** Requires a valid join token, and changes nothing. */
  async joinInfo(
    { token, check, dataPathAddr }: RpcRequest<'joinInfo'>,
    observedAddr: string,
  ): Promise<RpcResponse<'joinInfo'>> {
    const { joinTokens, dataPathPort, strictNodeAddresses: isStrict } = this.#cluster();
    digestOfToken(token);
    const role = roleOfToken(token, joinTokens);
    if (dataPathAddr !== undefined) {
      this.#ports.view((tx) => assertOutsideOverlays(tx, dataPathAddr));
    }
    const isEncrypted = this.#ports.view((tx) => isEncryptedNetwork(tx.ingressNetwork()?.spec.driverOpts));
    return defined({
      t: 'joinInfo',
      dataPathPort,
      cluster: defined({
        role,
        observedAddr,
        leaderAddr: this.#ports.leaderAddr(),
        managerAddrs: this.#ports.managers().map(({ addr }) => addr),
        isEncrypted,
        isStrict,
        hasEncryptedLinks: this.#ports.view((tx) => tx.list('node').some((node) => node.hasEncryptedLinks)),
        encryptionProblems: this.#ports.view(encryptionProblemsOf),
      }),
      reachable: check && (await reachableAddresses(check)),
    });
  }

  async join(
    request: CertificateRequest,
    channel: Pick<Channel, 'query' | 'remoteAddress'>,
  ): Promise<CertificateResponse> {
    const { remoteAddress } = channel;
    const cluster = this.#cluster();
    const token = request.token ?? '';
    digestOfToken(token);
    const role = roleOfToken(token, cluster.joinTokens);
    if ((reportedLevel(channel) ?? 0) < SESSION_LEVEL_MIN) {
      // An agent stops trying other managers on this code.
      throw new SwarmError('invalid_argument', UNSUPPORTED_AGENT);
    }
    const nodeId = this.#ports.newId();
    const issued = await this.#issue(cluster, request, { nodeId, role }, [remoteAddress]);
    const availability = request.availability ?? 'active';
    await this.#ports.update(
      {
        actor: { name: `node:${nodeId}`, from: remoteAddress, via: 'node' },
        requestId: this.#ports.newId(),
        audit: {
          action: 'node.join',
          target: defined({
            kind: 'node',
            id: nodeId,
            name: request.hostname,
          }),
          detail: `joined as ${role}`,
          detailParts: [{ code: 'joined', params: { what: role } }],
        },
      },
      (tx) => {
        assertSameRoots(tx, cluster);
        assertOutsideOverlays(tx, remoteAddress);
        if (role === 'manager') {
          assertCanBecomeManager(request.hostname ?? remoteAddress, reportedLevel(channel) ?? 0);
        }
        tx.create('node', {
          id: nodeId,
          changedFrom: tx.logIndex,
          spec: { role, availability },
          status: { state: 'unknown', addr: remoteAddress, sinceMs: tx.nowMs },
          certificate: certificateRecord(issued),
        });
      },
    );
    return this.#response(cluster, issued, { nodeId, role });
  }

  async renew(
    request: CertificateRequest,
    { peer, remoteAddress }: Pick<Channel, 'peer' | 'remoteAddress'>,
  ): Promise<CertificateResponse> {
    if (peer === undefined) {
      throw new SwarmError('unauthenticated', 'renewal requires a node certificate');
    }
    const keyFingerprint = await keyFingerprintOf(request.csrPem);
    const cluster = this.#cluster();
    const { nodeId } = peer;
    const node = this.#ports.view((tx) => tx.get('node', nodeId));
    if (node === undefined) {
      throw permissionDenied(`node ${nodeId} was removed from this cluster`);
    }
    // The sender has the key of the newest certificate, so it has only missed the response.
    const isRetry = node.certificate?.keyFingerprint === keyFingerprint;
    if (
      peer.isExpired === true &&
      !isRetry &&
      !mayRenewExpired(node, peer.certificatePem, this.#ports.clock.nowMs())
    ) {
      throw permissionDenied(
        `this certificate of node ${nodeId} has expired or is not yet valid, and a newer one has been issued. ` +
          'If the host has lost the newer certificate, run "swarm leave --force" on it and join again',
      );
    }
    // The role comes from the store, not from the old certificate.
    const role = effectiveRole(node);
    // Behind NAT, the request does not come from the advertised address.
    const issued = await this.#issue(cluster, request, { nodeId, role }, [
      remoteAddress,
      hostOf(node.status.addr),
    ]);
    await this.#ports.update(
      { actor: { name: `node:${nodeId}`, from: remoteAddress, via: 'node' }, requestId: this.#ports.newId() },
      (tx) => {
        assertSameRoots(tx, cluster);
        tx.patch('node', nodeId, { certificate: { ...certificateRecord(issued), keyFingerprint } });
      },
    );
    return this.#response(cluster, issued, { nodeId, role });
  }

  #issue(
    cluster: Cluster,
    request: CertificateRequest,
    { nodeId, role }: Grant,
    addresses: readonly string[],
  ): Promise<IssuedCertificate> {
    const options = {
      csrPem: request.csrPem,
      nodeId,
      role,
      clusterId: cluster.id,
      nowMs: this.#ports.clock.nowMs(),
      validMs: (cluster.spec.ca.nodeCertExpiryNs || DEFAULT_NODE_CERT_EXPIRY_NS) / NS_PER_MS,
      hosts: [
        ...new Set(
          addresses
            .filter((each) => parseIp(each) !== undefined)
            .flatMap((each) => managerHosts(each, request.hostname)),
        ),
      ],
    };
    return signNodeCertificate(cluster.ca, options, this.#ports.clientCertificate());
  }

  #response(cluster: Cluster, issued: IssuedCertificate, { nodeId, role }: Grant): CertificateResponse {
    this.#ports.log.info({ nodeId, role, expiresAtMs: issued.expiresAtMs }, 'certificate issued');
    return {
      t: 'certificate',
      nodeId,
      role,
      clusterId: cluster.id,
      certificatePem: issued.certificatePem,
      caPem: trustedRootsOf(cluster),
      managers: [...this.#ports.managers()],
      expiresAtMs: issued.expiresAtMs,
    };
  }
}

/** Returns the SANs under which browsers may reach a manager's HTTPS port. */
export function managerHosts(address: string, hostname: string | undefined): string[] {
  const hosts = [address.replace(/^::ffff:/, ''), 'localhost', '127.0.0.1', '::1'];
  if (hostname !== undefined && /^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,250}[a-zA-Z0-9])?$/.test(hostname)) {
    hosts.push(hostname);
  }
  return hosts;
}

export function certificateRecord(issued: IssuedCertificate): NonNullable<Node['certificate']> {
  return { issuedAtMs: issued.issuedAtMs, expiresAtMs: issued.expiresAtMs, fingerprint: issued.fingerprint };
}
