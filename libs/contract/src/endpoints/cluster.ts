import { z } from 'zod';

import { NodeRole } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Version, changed } from '../schemas/query.ts';
import { BackupView, ClusterView, JoinTokensView, RaftView, UnlockKeyView } from '../schemas/views.ts';

/**
 * A JSON merge patch (RFC 7396): absent keys are unchanged and `null` removes a key. The result is validated against
 * the object's schema.
 */
export const MergePatch = z.record(z.string(), z.unknown());
export type MergePatch = z.infer<typeof MergePatch>;

export const clusterEndpoints = {
  getCluster: endpoint({
    method: 'GET',
    path: '/cluster',
    tag: 'cluster',
    summary: 'Get the cluster and its settings',
    access: 'cluster.read',
    scope: 'cluster',
    response: ClusterView,
  }),
  patchCluster: endpoint({
    method: 'PATCH',
    path: '/cluster',
    tag: 'cluster',
    summary:
      'Update cluster settings with a merge patch of the spec, `deployerPermissions`, `volumeFailover`, `failover`, `restrictLoopback`, `publishIpv6`, `addressPools`, `subnetPrefixLength`, `reservedPorts`, `portTakeoverDelayMs`, `strictNodeAddresses`, `maskSensitiveValues`, `requireSecondFactor`, `encryptNetworks`, `networkKeyIntervalMs`, `systemReserved`, `portReadiness`, `startFirst`, `pinDigests`, `logDriver`, `logRetention`, `historyRetentionMs` and `alertThresholds`',
    access: 'cluster.write',
    scope: 'cluster',
    query: z.strictObject({ version: Version.optional() }),
    body: MergePatch,
    response: changed(ClusterView),
    example: { orchestration: { taskHistoryRetentionLimit: 3 } },
  }),
  getJoinTokens: endpoint({
    method: 'GET',
    path: '/cluster/join-tokens',
    tag: 'cluster',
    summary: 'Get the join tokens',
    access: 'joinToken.read',
    scope: 'cluster',
    response: JoinTokensView,
  }),
  rotateJoinToken: endpoint({
    method: 'POST',
    path: '/cluster/join-tokens/rotate',
    tag: 'cluster',
    summary: 'Rotate the join token of a role. The old token stops working',
    access: 'joinToken.rotate',
    scope: 'cluster',
    body: z.strictObject({ role: NodeRole }),
    response: JoinTokensView,
    example: { role: 'worker' },
  }),
  rotateNetworkKeys: endpoint({
    method: 'POST',
    path: '/cluster/network-keys/rotate',
    tag: 'cluster',
    summary:
      'Request a new WireGuard key from every node. A node has finished when its engine label `skep.wireguard` ends with the new `networkKeyGeneration`',
    access: 'cluster.write',
    scope: 'cluster',
    response: changed(ClusterView),
  }),
  getUnlockKey: endpoint({
    method: 'GET',
    path: '/cluster/unlock-key',
    tag: 'cluster',
    summary: 'Get the unlock key',
    access: 'unlockKey.read',
    scope: 'cluster',
    response: UnlockKeyView,
  }),
  rotateUnlockKey: endpoint({
    method: 'POST',
    path: '/cluster/unlock-key/rotate',
    tag: 'cluster',
    summary:
      'Rotate the unlock key. Running managers re-encrypt their data keys immediately, the others when they reconnect',
    access: 'unlockKey.rotate',
    scope: 'cluster',
    response: UnlockKeyView,
  }),
  backupCluster: endpoint({
    method: 'POST',
    path: '/cluster/backup',
    tag: 'cluster',
    summary:
      'Download an encrypted backup of the cluster state (including secrets, keys and users) and the history, for `swarm restore`',
    access: 'cluster.backup',
    scope: 'cluster',
    isWrite: false,
    body: z.strictObject({ passphrase: z.string().min(12).max(1024) }),
    response: BackupView,
    example: { passphrase: 'a long passphrase stored outside the cluster' },
  }),
  getRaft: endpoint({
    method: 'GET',
    path: '/cluster/raft',
    tag: 'cluster',
    summary: 'Get the Raft status of this manager: members, leader, term and log indexes',
    access: 'cluster.read',
    scope: 'cluster',
    response: RaftView,
  }),
  getRaftProgress: endpoint({
    method: 'GET',
    path: '/cluster/raft/progress',
    tag: 'cluster',
    summary: 'Get the Raft status of the leader, including the replication progress of each manager',
    access: 'cluster.read',
    scope: 'cluster',
    isAtLeader: true,
    response: RaftView,
  }),
  transferLeadership: endpoint({
    method: 'POST',
    path: '/cluster/raft/transfer',
    tag: 'cluster',
    summary: 'Transfer leadership to another manager',
    access: 'cluster.write',
    scope: 'cluster',
    body: z.strictObject({ node: z.string().min(1).max(256) }),
    response: RaftView,
    example: { node: 'manager-2' },
  }),
};
