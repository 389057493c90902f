import { isDeepEqual, replacingPatch } from '@skep/kernel';
import type { Cluster, ClusterSpec, ObjectMeta } from '@skep/model';
import { dockerAddressPools } from '@skep/model/address-pools';
import { z } from 'zod';

import { compact } from './body.ts';
import { DockerCaConfig, externalCasToDocker, type ClusterRoots } from './ca-config.ts';
import { pointer } from './go-json.ts';
import { metaToDocker, type DockerMeta } from './meta.ts';
import type { DockerTlsInfo } from './node.ts';
import { DockerDriver } from './task-spec.ts';

/** Docker's `swarm.Spec`; times in nanoseconds. */
export const DockerSwarmSpec = z.object({
  Name: z.string().optional(),
  Labels: z.record(z.string(), z.string()).optional(),
  Orchestration: z.object({ TaskHistoryRetentionLimit: pointer(z.number()) }).optional(),
  Raft: z
    .object({
      SnapshotInterval: z.number().optional(),
      KeepOldSnapshots: pointer(z.number()),
      LogEntriesForSlowFollowers: z.number().optional(),
      ElectionTick: z.number().optional(),
      HeartbeatTick: z.number().optional(),
    })
    .optional(),
  Dispatcher: z.object({ HeartbeatPeriod: z.number().optional() }).optional(),
  CAConfig: DockerCaConfig.optional(),
  TaskDefaults: z.object({ LogDriver: DockerDriver.optional() }).optional(),
  EncryptionConfig: z.object({ AutoLockManagers: z.boolean().optional() }).optional(),
});
export type DockerSwarmSpec = z.infer<typeof DockerSwarmSpec>;

/** Body of `POST /swarm/init`. */
export const DockerSwarmInit = z.object({
  ListenAddr: z.string().optional(),
  AdvertiseAddr: z.string().optional(),
  DataPathAddr: z.string().optional(),
  DataPathPort: z.number().int().min(0).max(65_535).optional(),
  ForceNewCluster: z.boolean().optional(),
  Spec: DockerSwarmSpec.optional(),
  AutoLockManagers: z.boolean().optional(),
  Availability: z.enum(['', 'active', 'pause', 'drain']).optional(),
  DefaultAddrPool: z.array(z.string()).optional(),
  SubnetSize: z.number().int().min(0).max(30).optional(),
});
export type DockerSwarmInit = z.infer<typeof DockerSwarmInit>;

/** Body of `POST /swarm/join`. */
export const DockerSwarmJoin = z.object({
  ListenAddr: z.string().optional(),
  AdvertiseAddr: z.string().optional(),
  DataPathAddr: z.string().optional(),
  RemoteAddrs: z.array(z.string()).optional(),
  JoinToken: z.string().optional(),
  Availability: z.enum(['', 'active', 'pause', 'drain']).optional(),
});
export type DockerSwarmJoin = z.infer<typeof DockerSwarmJoin>;

export const DockerSwarmUnlock = z.object({ UnlockKey: z.string().optional() });

/** The cluster object as a manager reports it, without its secrets. */
export interface ClusterSummary
  extends ClusterRoots, Pick<ObjectMeta, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs'> {
  readonly spec: ClusterSpec;
  readonly logDriver?: Cluster['logDriver'] | undefined;
  readonly tls: DockerTlsInfo;
  readonly addressPools: readonly string[];
  readonly subnetPrefixLength: number;
  readonly dataPathPort: number;
}

/** `Swarm.Cluster` of `/info`, and `/swarm` without the tokens. */
export interface DockerClusterInfo extends DockerMeta {
  readonly ID: string;
  readonly Spec: DockerSwarmSpec;
  readonly TLSInfo: DockerTlsInfo;
  readonly RootRotationInProgress: boolean;
  readonly DefaultAddrPool: readonly string[];
  readonly SubnetSize: number;
  readonly DataPathPort: number;
}

export function swarmSpecToDocker(spec: ClusterSpec, roots?: ClusterRoots): DockerSwarmSpec {
  return {
    Name: spec.name,
    Labels: spec.labels ?? {},
    Orchestration: { TaskHistoryRetentionLimit: spec.orchestration.taskHistoryRetentionLimit },
    Raft: {
      SnapshotInterval: spec.raft.snapshotInterval,
      KeepOldSnapshots: spec.raft.keepOldSnapshots ?? 0,
      LogEntriesForSlowFollowers: spec.raft.logEntriesForSlowFollowers ?? 0,
      ElectionTick: spec.raft.electionTick,
      HeartbeatTick: spec.raft.heartbeatTick,
    },
    Dispatcher: { HeartbeatPeriod: spec.dispatcher.heartbeatPeriodNs },
    CAConfig: compact({
      NodeCertExpiry: spec.ca.nodeCertExpiryNs,
      ExternalCAs: roots && externalCasToDocker(roots),
      ForceRotate: roots?.caForceRotate,
    }),
    TaskDefaults: {},
    EncryptionConfig: { AutoLockManagers: spec.autoLockManagers },
  };
}

/** Applies the spec of an init request. Absent and zero values keep their defaults. */
export function mergeSwarmSpec(current: ClusterSpec, requested: DockerSwarmSpec): ClusterSpec {
  return compact<ClusterSpec>({
    name: requested.Name ?? current.name,
    labels: requested.Labels ?? current.labels,
    orchestration: {
      taskHistoryRetentionLimit:
        requested.Orchestration?.TaskHistoryRetentionLimit ?? current.orchestration.taskHistoryRetentionLimit,
    },
    raft: mergeRaft(current.raft, requested.Raft ?? {}),
    dispatcher: {
      heartbeatPeriodNs: requested.Dispatcher?.HeartbeatPeriod ?? current.dispatcher.heartbeatPeriodNs,
    },
    ca: { nodeCertExpiryNs: requested.CAConfig?.NodeCertExpiry ?? current.ca.nodeCertExpiryNs },
    autoLockManagers: requested.EncryptionConfig?.AutoLockManagers ?? current.autoLockManagers,
  });
}

/**
 * Applies an update, which is a full spec: absent labels and autolock are cleared. Absent numbers that must not be zero
 * are unchanged.
 */
export function updateSwarmSpec(current: ClusterSpec, update: DockerSwarmSpec): ClusterSpec {
  return {
    ...mergeSwarmSpec({ ...current, autoLockManagers: false }, update),
    labels: update.Labels,
  };
}

/**
 * Returns the merge patch of the cluster for `TaskDefaults.LogDriver`, which is empty without a change. An absent driver
 * changes nothing, so that a client that does not know the field cannot remove the size limit of logs.
 */
export function logDriverPatch(
  current: Cluster['logDriver'] | undefined,
  spec: DockerSwarmSpec,
): { logDriver?: object } {
  const { Name, Options: options = {} } = spec.TaskDefaults?.LogDriver ?? {};
  if (!Name && Object.keys(options).length === 0) {
    return {};
  }
  const desired = { name: Name || 'json-file', options };
  return isDeepEqual({ options: {}, ...current }, desired)
    ? {}
    : { logDriver: replacingPatch(current ?? {}, desired) };
}

function mergeRaft(
  current: ClusterSpec['raft'],
  update: NonNullable<DockerSwarmSpec['Raft']>,
): ClusterSpec['raft'] {
  return {
    snapshotInterval: update.SnapshotInterval ?? current.snapshotInterval,
    keepOldSnapshots: update.KeepOldSnapshots ?? current.keepOldSnapshots,
    logEntriesForSlowFollowers: update.LogEntriesForSlowFollowers ?? current.logEntriesForSlowFollowers,
    electionTick: update.ElectionTick ?? current.electionTick,
    heartbeatTick: update.HeartbeatTick ?? current.heartbeatTick,
  };
}

export function clusterToDocker(cluster: ClusterSummary): DockerClusterInfo {
  const { logDriver } = cluster;
  return {
    ID: cluster.id,
    ...metaToDocker(cluster),
    Spec: {
      ...swarmSpecToDocker(cluster.spec, cluster),
      TaskDefaults:
        logDriver === undefined
          ? {}
          : { LogDriver: compact({ Name: logDriver.name, Options: logDriver.options }) },
    },
    TLSInfo: cluster.tls,
    RootRotationInProgress: cluster.caRotation !== undefined,
    DefaultAddrPool: dockerAddressPools(cluster.addressPools),
    SubnetSize: cluster.subnetPrefixLength,
    DataPathPort: cluster.dataPathPort,
  };
}
