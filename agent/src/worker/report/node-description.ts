import { machine } from 'node:os';

import {
  HOST_NETWORKS_LABEL,
  LOG_DRIVER_NAMES,
  SESSION_LEVEL_LABEL,
  SESSION_LEVEL,
  type NodeDescription,
} from '@skep/model';
import { IPV6_DISABLED_LABEL } from '@skep/model/dual-stack';
import { LOCAL_SUBNETS_LABEL } from '@skep/model/host-ranges';
import {
  HOST_ADDRESSES_LABEL,
  HOST_ADDRESSES_MAX,
  HOST_IPV6_ADDRESSES_LABEL,
} from '@skep/model/node-addresses';

import type { EngineApi } from '../../engine/api/engine-api.ts';
import { DEFAULT_POOLS } from '../../network/address/pools.ts';
import type { NetworkApi } from '../../network/api/network-api.ts';
import { ipv6Obstacle } from '../../network/kernel/observe.ts';

const NANO = 1_000_000_000;
const LOCAL_SUBNETS_MAX = 64;

const PLUGINS = [
  ...LOG_DRIVER_NAMES.map((name) => ({ type: 'Log', name })),
  ...['bridge', 'host', 'null', 'overlay'].map((name) => ({ type: 'Network', name })),
  { type: 'Volume', name: 'local' },
];

export async function describeNode(
  engine: Pick<EngineApi, 'info'>,
  host: {
    readonly hostname: string;
    readonly version: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly networks: Pick<
      NetworkApi,
      'hostNetworks' | 'hostAddresses' | 'hostIpv6Addresses' | 'listNetworks' | 'encryption'
    >;
  },
): Promise<NodeDescription> {
  const info = await engine.info();
  const hostNetworks = host.networks.hostNetworks();
  const addresses = host.networks.hostAddresses?.().slice(0, HOST_ADDRESSES_MAX) ?? [];
  const ipv6 = host.networks.hostIpv6Addresses?.().slice(0, HOST_ADDRESSES_MAX) ?? [];
  return {
    hostname: host.hostname,
    platform: { os: 'linux', architecture: machine() },
    resources: { nanoCpus: info.cpus * NANO, memoryBytes: info.memoryBytes },
    engine: {
      version: host.version,
      labels: {
        ...host.labels,
        [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL),
        ...(hostNetworks.length === 0 ? {} : { [HOST_NETWORKS_LABEL]: hostNetworks.join(',') }),
        ...localSubnetLabels(host.networks),
        ...(addresses.length === 0 ? {} : { [HOST_ADDRESSES_LABEL]: addresses.join(',') }),
        ...(ipv6.length === 0 ? {} : { [HOST_IPV6_ADDRESSES_LABEL]: ipv6.join(',') }),
        ...host.networks.encryption?.labels(),
        ...(ipv6Obstacle() === undefined ? {} : { [IPV6_DISABLED_LABEL]: 'true' }),
      },
      plugins: [...PLUGINS, ...(info.volumePlugins ?? []).map((name) => ({ type: 'Volume', name }))],
    },
  };
}

/** Omits the default pools, so that the usual Compose project causes no write to the cluster state. */
function localSubnetLabels(networks: Pick<NetworkApi, 'listNetworks'>): Record<string, string> {
  const subnets = networks
    .listNetworks('local')
    .flatMap(({ ipam }) => ipam.flatMap(({ subnet }) => subnet ?? []))
    .filter((subnet) => !subnet.includes(':') && !DEFAULT_POOLS.includes(subnet));
  return subnets.length === 0
    ? {}
    : { [LOCAL_SUBNETS_LABEL]: subnets.sort().slice(0, LOCAL_SUBNETS_MAX).join(',') };
}
