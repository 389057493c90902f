import { randomBytes } from 'node:crypto';

import { SwarmError, defined, hostOf, present, type Clock } from '@skep/kernel';
import { DEFAULT_CLUSTER_SETTINGS, type BackupDestinationSpec } from '@skep/model';
import { defaultAddressPools } from '@skep/model/address-pools';
import {
  DEFAULT_DATA_PATH_PORT,
  DEFAULT_NODE_CERT_EXPIRY_NS,
  DEFAULT_SUBNET_PREFIX_LENGTH,
  defaultClusterSpec,
} from '@skep/model/defaults';
import { repeatCaRotationPhase } from '@skep/orchestrator/admin/cluster/ca-rotation';
import { createCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { adoptRestoreSource } from '@skep/orchestrator/features/backups/restore-source';
import { beginRecovery } from '@skep/orchestrator/features/volumes/volume';
import type { WriteTx } from '@skep/store';
import { caDigest, newJoinToken, type BootstrapIdentity, type BootstrapSettings } from '@skep/wire';
import type { Logger } from 'pino';

import { createCsr, createRootCa, type RootCa } from '../../cluster/ca/authority.ts';
import { managerHosts } from '../../cluster/ca/certificate-service.ts';
import {
  readBootstrapIdentity,
  readBootstrapSettings,
  readNodeIdentity,
  readNodeKey,
  toNodeIdentity,
  writeBootstrapIdentity,
  type NodeIdentity,
} from '../../cluster/ca/identity-files.ts';
import { signNodeCertificate } from '../../cluster/ca/signer.ts';
import type { ControlPlane } from '../api/control-plane-api.ts';
import type { ControlPlaneOptions } from '../api/control-plane-options.ts';
import { demoteLostManagers } from './forced-start.ts';
import { readSavedCluster } from './saved-cluster.ts';
import { waitForLeadership } from './until-leading.ts';

const bytes = (count: number): Uint8Array => randomBytes(count);

export interface BootstrapOptions {
  readonly nodeDir: string;
  readonly raftDir: string;
  readonly advertiseAddr: string;
  readonly settings: BootstrapSettings;
  readonly clock: Clock;
  readonly newId: () => string;
}

/** The identity that a restored cluster retains. */
interface FormerIdentity {
  readonly clusterId: string;
  readonly root: RootCa;
  /** The trusted roots. There are two in a backup that was taken during a CA rotation. */
  readonly caPem: string;
}

/**
 * Creates the identity of the first node (certificate, node ID) and, unless the cluster is restored, of the cluster
 * (root CA, cluster ID). Idempotent: after a crash, it returns the stored identity.
 */
async function ensureBootstrapIdentity(
  options: BootstrapOptions,
  former: FormerIdentity | undefined,
): Promise<BootstrapIdentity> {
  const existing = await readBootstrapIdentity(options.raftDir);
  if (existing !== undefined) {
    return existing;
  }
  const nowMs = options.clock.nowMs();
  const root = former?.root ?? (await createRootCa(nowMs));
  const nodeId = options.newId();
  const clusterId = former?.clusterId ?? options.newId();
  const keyPem = await readNodeKey(options.nodeDir);
  const request = {
    csrPem: await createCsr(keyPem),
    nodeId,
    clusterId,
    role: 'manager' as const,
    nowMs,
    validMs: DEFAULT_NODE_CERT_EXPIRY_NS / 1_000_000,
    hosts: managerHosts(hostOf(options.advertiseAddr), options.settings.hostname),
  };
  const issued = await signNodeCertificate(root, request, undefined);
  const identity: BootstrapIdentity = {
    ...issued,
    nodeId,
    clusterId,
    caPem: former?.caPem ?? root.certificatePem,
    ...(former === undefined ? { caKeyPem: root.keyPem } : {}),
    isCommitted: false,
  };
  await writeBootstrapIdentity(options.raftDir, identity);
  return identity;
}

export interface Bootstrap {
  readonly identity: BootstrapIdentity;
  readonly settings: BootstrapSettings;
}

/**
 * Returns the identity that swarmd stored in the node directory. For a new cluster, creates one and uses it until
 * swarmd adopts it.
 * @throws SwarmError `failed_precondition` if there is no identity.
 */
export async function readOrCreateIdentity(
  options: Pick<ControlPlaneOptions, 'nodeDir' | 'raftDir' | 'advertiseAddr' | 'origin' | 'bootstrap'> &
    Pick<BootstrapOptions, 'clock' | 'newId'>,
): Promise<{ readonly identity: NodeIdentity; readonly bootstrap: Bootstrap | undefined }> {
  const { nodeDir, raftDir, origin } = options;
  const onDisk = await readNodeIdentity(nodeDir);
  const isNew = origin.kind === 'bootstrap' || origin.kind === 'restore';
  if (onDisk !== undefined && !isNew) {
    return { identity: onDisk, bootstrap: undefined };
  }
  const settings = options.bootstrap ?? (await readBootstrapSettings(nodeDir));
  const former = origin.kind === 'restore' ? readSavedCluster(origin.data).identity : undefined;
  const created = isNew
    ? await ensureBootstrapIdentity({ ...options, settings }, former)
    : await readBootstrapIdentity(raftDir);
  if (created === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `no node certificate in ${nodeDir}; run "swarm init" or "swarm join" first`,
    );
  }
  const { certificatePem, caPem } = created;
  const identity = onDisk ?? toNodeIdentity({ certificatePem, caPem, keyPem: await readNodeKey(nodeDir) });
  return { identity, bootstrap: { identity: created, settings } };
}

/** Records in the identity file that the cluster exists, and removes the root key from that file. */
async function markBootstrapCommitted(raftDir: string, identity: BootstrapIdentity): Promise<void> {
  const { caKeyPem: _committed, ...rest } = identity;
  await writeBootstrapIdentity(raftDir, { ...rest, isCommitted: true });
}

/** Creates the cluster object with its join tokens, the ingress network and the first node. */
function createFirstObjects(
  tx: WriteTx,
  options: Pick<BootstrapOptions, 'advertiseAddr' | 'settings' | 'newId'> & {
    readonly identity: BootstrapIdentity & { readonly caKeyPem: string };
  },
): void {
  const { identity, settings } = options;
  createCluster(
    tx,
    {
      id: identity.clusterId,
      spec: defaultClusterSpec(settings.clusterName),
      ca: {
        certificatePem: identity.caPem,
        keyPem: identity.caKeyPem,
        fingerprint: `sha256:${caDigest(identity.caPem)}`,
      },
      joinTokens: {
        worker: newJoinToken(identity.caPem, bytes),
        manager: newJoinToken(identity.caPem, bytes),
      },
      addressPools: settings.addressPools ?? defaultAddressPools(settings.subnetPrefixLength),
      subnetPrefixLength: settings.subnetPrefixLength ?? DEFAULT_SUBNET_PREFIX_LENGTH,
      dataPathPort: settings.dataPathPort ?? DEFAULT_DATA_PATH_PORT,
      ...DEFAULT_CLUSTER_SETTINGS,
      ...(settings.encryptNetworks === true ? { encryptNetworks: true } : {}),
    },
    {
      newId: options.newId,
      hostNetworks: [`${hostOf(options.advertiseAddr)}/32`, ...(settings.hostNetworks ?? [])],
    },
  );
  createFirstNode(tx, options);
}

/** Creates the node object of this manager. */
function createFirstNode(
  tx: WriteTx,
  options: Pick<BootstrapOptions, 'advertiseAddr' | 'settings'> & { readonly identity: BootstrapIdentity },
): void {
  const { identity, settings } = options;
  tx.create(
    'node',
    defined({
      id: identity.nodeId,
      changedFrom: tx.logIndex,
      spec: { role: 'manager', availability: settings.availability ?? 'active' },
      status: { state: 'unknown', addr: hostOf(options.advertiseAddr), sinceMs: tx.nowMs },
      dataPathAddr: settings.dataPathAddr,
      certificate: {
        issuedAtMs: identity.issuedAtMs,
        expiresAtMs: identity.expiresAtMs,
        fingerprint: identity.fingerprint,
      },
    }),
  );
}

/**
 * Waits for leadership, creates the cluster unless an earlier start did, and marks the identity file as committed.
 * @throws SwarmError `unavailable` if the first election times out.
 */
export async function finishBootstrap(
  manager: Pick<ControlPlane, 'status' | 'view' | 'update'>,
  options: Pick<BootstrapOptions, 'raftDir' | 'advertiseAddr' | 'settings' | 'newId'> & {
    readonly identity: BootstrapIdentity;
    readonly source: BackupDestinationSpec | undefined;
    readonly log: Logger;
  },
): Promise<void> {
  const { identity, settings, newId } = options;
  await waitForLeadership(manager);
  if (manager.view((tx) => tx.cluster()) === undefined) {
    const caKeyPem = present(identity.caKeyPem, 'root key of the new cluster');
    await manager.update(
      {
        actor: { name: 'system', from: settings.hostname ?? identity.nodeId, via: 'system' },
        requestId: newId(),
        audit: {
          action: 'cluster.init',
          target: { kind: 'cluster', id: identity.clusterId, name: settings.clusterName },
          startsChain: true,
        },
      },
      (tx) => {
        createFirstObjects(tx, { ...options, identity: { ...identity, caKeyPem } });
      },
    );
    options.log.info({ clusterId: identity.clusterId }, 'cluster created');
  } else if (manager.view((tx) => tx.get('node', identity.nodeId)) === undefined) {
    await takeOverRestored(manager, options);
  }
  if (!identity.isCommitted) {
    await markBootstrapCommitted(options.raftDir, identity);
  }
}

/** Makes this node the only manager of a restored cluster. The former managers become workers. */
async function takeOverRestored(
  manager: Pick<ControlPlane, 'update'>,
  options: Pick<BootstrapOptions, 'advertiseAddr' | 'settings' | 'newId'> & {
    readonly identity: BootstrapIdentity;
    readonly source: BackupDestinationSpec | undefined;
    readonly log: Logger;
  },
): Promise<void> {
  const { identity, settings } = options;
  await manager.update(
    {
      actor: { name: 'system', from: settings.hostname ?? identity.nodeId, via: 'system' },
      requestId: options.newId(),
      audit: { action: 'cluster.restore', target: { kind: 'cluster', id: identity.clusterId } },
    },
    (tx) => {
      demoteLostManagers(tx, identity.nodeId);
      createFirstNode(tx, options);
      if (options.source !== undefined) {
        adoptRestoreSource(tx, options.source, options);
      }
      beginRecovery(tx);
      repeatCaRotationPhase(tx, options);
    },
  );
  options.log.warn({ clusterId: identity.clusterId }, 'cluster restored from a backup');
}
