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

import {
  assertPrintableName,
  assertVersion,
  invalidField,
  type ControlEnv,
} from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { encryptPublicLinks } from '../../features/networks/network-links.ts';
import { portSettings, type PortFields } from '../../features/networks/reserved-ports.ts';
import { hostRanges } from '../../placement/allocator/host-ranges.ts';
import { chooseSubnets } from '../../placement/allocator/ipam.ts';
import { chooseVni } from '../../placement/allocator/vni.ts';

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

/** The settings that an update stores as they are. */
const PLAIN_SETTINGS = [
  'alertThresholds',
  'caForceRotate',
  'encryptNetworks',
  'historyRetentionMs',
  'logDriver',
  'logRetention',
  'maskSensitiveValues',
  'networkKeyIntervalMs',
  'pinDigests',
  'portReadiness',
  'publishIpv6',
  'requireSecondFactor',
  'restrictLoopback',
  'startFirst',
  'systemReserved',
  'volumeFailover',
] as const;

type PlainSettings = { readonly [K in (typeof PLAIN_SETTINGS)[number]]?: Cluster[K] | undefined };

/** Settings that are absent keep their values. */
export interface UpdateClusterInput extends PlainSettings, PortFields {
  readonly spec: ClusterSpec;
  readonly addressPools?: string[] | undefined;
  readonly subnetPrefixLength?: number | undefined;
  readonly deployerRights?: readonly HostPermission[] | undefined;
  readonly failover?: Cluster['failover'];
  readonly version?: number | undefined;
}

/** @throws SwarmError `version_conflict`, `invalid_argument` unless the election tick exceeds the heartbeat tick. */
export function updateCluster(tx: WriteTx, input: UpdateClusterInput): Cluster {
  const cluster = requireCluster(tx);
  assertVersion(cluster, input.version);
  assertPrintableName(input.spec.name, cluster.spec.name);
  if (input.spec.raft.electionTick <= input.spec.raft.heartbeatTick) {
    throw invalidField('raft.electionTick', 'election tick must be greater than heartbeat tick');
  }
  assertLogDriver(input);
  if (input.encryptNetworks === true) {
    encryptPublicLinks(tx);
  }
  return tx.update('cluster', {
    ...cluster,
    changedFrom: cluster.version,
    spec: input.spec,
    ...Object.fromEntries(
      PLAIN_SETTINGS.flatMap((name) => (input[name] === undefined ? [] : [[name, input[name]] as const])),
    ),
    ...poolSettings(tx, input),
    ...portSettings(tx, input),
    ...failoverSettings(tx, input),
    deployerRights: [...new Set(input.deployerRights ?? cluster.deployerRights)].sort(),
  });
}

function assertLogDriver({ logDriver }: UpdateClusterInput): void {
  const problem = logDriver && logDriverProblem(logDriver);
  if (problem !== undefined) {
    const field = problem.option === undefined ? 'name' : `options.${problem.option}`;
    throw invalidField(`logDriver.${field}`, describeLogDriverProblem(problem));
  }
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

/** Requests a new WireGuard key from every node. A node that is offline replaces its key when it returns. */
export function rotateNetworkKeys(tx: WriteTx): Cluster {
  const cluster = requireCluster(tx);
  return tx.update('cluster', { ...cluster, networkKeyGeneration: (cluster.networkKeyGeneration ?? 0) + 1 });
}

function failoverSettings(tx: ReadTx, { failover = {} }: UpdateClusterInput): Pick<Cluster, 'failover'> {
  const changes = defined(failover);
  if (Object.keys(changes).length === 0) {
    return {};
  }
  return { failover: { ...requireCluster(tx).failover, ...changes } };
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
