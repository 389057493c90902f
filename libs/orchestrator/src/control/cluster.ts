import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import {
  describeLogDriverProblem,
  logDriverProblem,
  type Cluster,
  type ClusterSpec,
  type HostPermission,
  type Network,
} from '@skep/model';
import { assertValidPools, type PoolSettings } from '@skep/model/address-pools';
import { rangesOf } from '@skep/model/host-ranges';
import type { NewObject, ReadTx, WriteTx } from '@skep/store';

import { hostRanges } from '../allocator/host-ranges.ts';
import { chooseSubnets } from '../allocator/ipam.ts';
import { chooseVni } from '../allocator/vni.ts';
import { assertManagersSupport } from '../nodes/manager-level.ts';
import { assertPrintableName, assertVersion, invalidField, type ControlEnv } from './env.ts';
import { encryptPublicLinks } from './network-links.ts';
import { portSettings, type PortFields } from './reserved-ports.ts';

/**
 * Creates the cluster object and the ingress network. The first node is not in the store yet, so `hostNetworks`
 * supplies the ranges to avoid.
 * @throws SwarmError `invalid_argument` for an invalid address pool, `already_exists`.
 */
export function createCluster(
  tx: WriteTx,
  cluster: NewObject<Cluster>,
  env: ControlEnv & { readonly hostNetworks?: readonly string[] | undefined },
): { readonly cluster: Cluster; readonly ingress: Network } {
  assertPrintableName(cluster.spec.name);
  assertValidPools(cluster);
  const created = tx.create('cluster', cluster);
  const id = env.newId();
  const spec = {
    name: 'ingress',
    driver: 'overlay' as const,
    ingress: true,
    ...(cluster.encryptNetworks === true ? { driverOpts: { encrypted: 'true' } } : {}),
    labels: { 'com.docker.swarm.internal': 'true' },
  };
  const ipam = chooseSubnets(tx, { id, spec }, rangesOf(env.hostNetworks ?? [], 'the first host'));
  const vni = chooseVni(tx, undefined);
  if (!ipam.ok || !vni.ok) {
    throw new SwarmError('invalid_argument', 'the address pools are too small for the ingress network');
  }
  const ingress = tx.create('network', { id, spec, ipam: ipam.value, vni: vni.value });
  return { cluster: created, ingress };
}

/** Returns the cluster object. @throws SwarmError `failed_precondition` before `init`. */
export function requireCluster(tx: ReadTx): Cluster {
  const cluster = tx.cluster();
  if (cluster === undefined) {
    throw new SwarmError('failed_precondition', 'the cluster is not initialised yet');
  }
  return cluster;
}

type LogFields = Pick<Cluster, 'logDriver' | 'logRetention'>;
type ReleaseDefaults = Pick<Cluster, 'portReadiness' | 'startFirst' | 'pinDigests'>;

/** Optional settings that are absent keep their values. */
export interface UpdateClusterInput extends LogFields, PortFields, ReleaseDefaults {
  readonly spec: ClusterSpec;
  readonly addressPools?: string[] | undefined;
  readonly subnetPrefixLength?: number | undefined;
  readonly deployerRights?: readonly HostPermission[] | undefined;
  readonly volumeFailover?: boolean | undefined;
  readonly failover?: Cluster['failover'];
  readonly maskSensitiveValues?: boolean | undefined;
  readonly requireSecondFactor?: Cluster['requireSecondFactor'];
  readonly restrictLoopback?: boolean | undefined;
  readonly publishIpv6?: boolean | undefined;
  readonly encryptNetworks?: boolean | undefined;
  readonly networkKeyIntervalMs?: number | undefined;
  readonly historyRetentionMs?: number | undefined;
  readonly caForceRotate?: number | undefined;
  readonly alertThresholds?: Cluster['alertThresholds'];
  readonly systemReserved?: Cluster['systemReserved'];
  readonly version?: number | undefined;
}

/**
 * @throws SwarmError `version_conflict`, `invalid_argument` unless the election tick exceeds the heartbeat tick,
 * `failed_precondition` while a manager is too old for a setting.
 */
export function updateCluster(tx: WriteTx, input: UpdateClusterInput): Cluster {
  const cluster = requireCluster(tx);
  assertVersion(cluster, input.version);
  assertPrintableName(input.spec.name, cluster.spec.name);
  if (input.spec.raft.electionTick <= input.spec.raft.heartbeatTick) {
    throw invalidField('raft.electionTick', 'election tick must be greater than heartbeat tick');
  }
  const { volumeFailover } = input;
  if (volumeFailover === false && cluster.volumeFailover !== false) {
    assertManagersSupport(tx, 'volumeRecords', 'volumes without failover');
  }
  if (input.caForceRotate !== undefined) {
    assertManagersSupport(tx, 'caRotationCounter', 'CA rotation counters');
  }
  const { maskSensitiveValues } = input;
  if (maskSensitiveValues === true && cluster.maskSensitiveValues !== true) {
    assertManagersSupport(tx, 'masking', 'masked values');
  }
  if (input.encryptNetworks === true) {
    encryptPublicLinks(tx);
  }
  const changed = {
    ...cluster,
    changedFrom: cluster.version,
    spec: input.spec,
    ...loopbackSetting(tx, input.restrictLoopback),
    ...secondFactorSetting(tx, input),
    ...poolSettings(tx, input),
    ...ipv6Setting(tx, input),
    ...portSettings(tx, input),
    ...encryptionSettings(tx, input),
    ...logSettings(tx, input),
    ...historySetting(tx, input),
    ...alertSettings(tx, input),
    ...failoverSettings(tx, input),
    ...reservationSetting(tx, input),
    ...releaseDefaults(tx, input),
    ...(input.caForceRotate === undefined ? {} : { caForceRotate: input.caForceRotate }),
    ...(volumeFailover === undefined ? {} : { volumeFailover }),
    ...(maskSensitiveValues === undefined ? {} : { maskSensitiveValues }),
  };
  if (input.deployerRights === undefined) {
    return tx.update('cluster', changed);
  }
  const deployerRights = [...new Set(input.deployerRights)].sort();
  if (!isDeepEqual(deployerRights, cluster.deployerRights)) {
    assertManagersSupport(tx, 'hostPermissions', 'host permissions for deployers');
  }
  return tx.update('cluster', { ...changed, deployerRights });
}

function poolSettings(tx: ReadTx, input: UpdateClusterInput): PoolSettings {
  const cluster = requireCluster(tx);
  const { addressPools = cluster.addressPools, subnetPrefixLength = cluster.subnetPrefixLength } = input;
  const hasNewPools = !isDeepEqual(addressPools, cluster.addressPools);
  if (hasNewPools || subnetPrefixLength !== cluster.subnetPrefixLength) {
    assertValidPools({ addressPools, subnetPrefixLength }, hasNewPools ? hostRanges(tx) : []);
  }
  return { addressPools, subnetPrefixLength };
}

function loopbackSetting(tx: ReadTx, restrictLoopback?: boolean): Pick<Cluster, 'restrictLoopback'> {
  if (restrictLoopback === true) {
    assertManagersSupport(tx, 'loopbackRestrictions', 'loopback restrictions');
  }
  return restrictLoopback === undefined ? {} : { restrictLoopback };
}

function secondFactorSetting(
  tx: ReadTx,
  { requireSecondFactor }: UpdateClusterInput,
): Pick<Cluster, 'requireSecondFactor'> {
  if (requireSecondFactor !== undefined && requireSecondFactor !== 'off') {
    assertManagersSupport(tx, 'secondFactors', 'second factors');
  }
  return defined({ requireSecondFactor });
}

function ipv6Setting(tx: ReadTx, { publishIpv6 }: UpdateClusterInput): Pick<Cluster, 'publishIpv6'> {
  if (publishIpv6 === true) {
    assertManagersSupport(tx, 'storedIpv6', 'published ports on IPv6');
  }
  return defined({ publishIpv6 });
}

function encryptionSettings(
  tx: ReadTx,
  { encryptNetworks, networkKeyIntervalMs }: UpdateClusterInput,
): Pick<Cluster, 'encryptNetworks' | 'networkKeyIntervalMs'> {
  if (encryptNetworks === true || networkKeyIntervalMs !== undefined) {
    assertManagersSupport(tx, 'networkEncryption', 'encrypted networks');
  }
  return defined({ encryptNetworks, networkKeyIntervalMs });
}

/** Requests a new WireGuard key from every node. A node that is offline replaces its key when it returns. */
export function rotateNetworkKeys(tx: WriteTx): Cluster {
  assertManagersSupport(tx, 'networkEncryption', 'encrypted networks');
  const cluster = requireCluster(tx);
  return tx.update('cluster', { ...cluster, networkKeyGeneration: (cluster.networkKeyGeneration ?? 0) + 1 });
}

function alertSettings(
  tx: ReadTx,
  { alertThresholds }: UpdateClusterInput,
): Pick<Cluster, 'alertThresholds'> {
  if (alertThresholds !== undefined) {
    assertManagersSupport(tx, 'alertThresholds', 'alert thresholds');
  }
  return defined({ alertThresholds });
}

function failoverSettings(tx: ReadTx, { failover = {} }: UpdateClusterInput): Pick<Cluster, 'failover'> {
  const changes = defined(failover);
  if (Object.keys(changes).length === 0) {
    return {};
  }
  assertManagersSupport(tx, 'failover', 'failover settings');
  return { failover: { ...requireCluster(tx).failover, ...changes } };
}

function reservationSetting(
  tx: ReadTx,
  { systemReserved }: UpdateClusterInput,
): Pick<Cluster, 'systemReserved'> {
  if (systemReserved !== undefined) {
    assertManagersSupport(tx, 'systemReserved', 'system reservations');
  }
  return defined({ systemReserved });
}

function releaseDefaults(
  tx: ReadTx,
  { portReadiness, startFirst, pinDigests }: ReleaseDefaults,
): ReleaseDefaults {
  if ((portReadiness ?? startFirst ?? pinDigests) !== undefined) {
    assertManagersSupport(tx, 'releaseDefaults', 'release defaults');
  }
  return defined({ portReadiness, startFirst, pinDigests });
}

function logSettings(tx: ReadTx, { logDriver, logRetention }: LogFields): LogFields {
  const problem = logDriver && logDriverProblem(logDriver);
  if (problem !== undefined) {
    const field = problem.option === undefined ? 'name' : `options.${problem.option}`;
    throw invalidField(`logDriver.${field}`, describeLogDriverProblem(problem));
  }
  if ((logDriver ?? logRetention) !== undefined) {
    assertManagersSupport(tx, 'logSettings', 'log settings');
  }
  return defined({ logDriver, logRetention });
}

function historySetting(
  tx: ReadTx,
  { historyRetentionMs }: UpdateClusterInput,
): Pick<Cluster, 'historyRetentionMs'> {
  if (historyRetentionMs !== undefined) {
    assertManagersSupport(tx, 'historyRetention', 'history retention periods');
  }
  return defined({ historyRetentionMs });
}

export function setJoinTokens(
  tx: WriteTx,
  tokens: { readonly worker?: string; readonly manager?: string },
): Cluster {
  const cluster = requireCluster(tx);
  return tx.update('cluster', { ...cluster, joinTokens: { ...cluster.joinTokens, ...tokens } });
}

/** Sets or clears the one-time link that creates the first administrator. */
export function setSetupLink(tx: WriteTx, setup: Cluster['setup']): Cluster {
  return tx.patch('cluster', requireCluster(tx).id, { setup });
}
