import { machine } from 'node:os';

import {
  HOST_NETWORKS_LABEL,
  IPV6_DISABLED_LABEL,
  LOG_DRIVER_NAMES,
  SESSION_LEVEL_LABEL,
  SESSION_LEVEL,
  type NodeDescription,
} from '@skep/model';

import type { EngineApi } from '../../engine/api/engine-api.ts';
import type { NetworkApi } from '../../network/api/network-api.ts';
import { ipv6Obstacle } from '../../network/kernel/observe.ts';

const NANO = 1_000_000_000;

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
    readonly networks: Pick<NetworkApi, 'hostNetworks' | 'encryption'>;
  },
): Promise<NodeDescription> {
  const info = await engine.info();
  const hostNetworks = host.networks.hostNetworks();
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
        ...host.networks.encryption?.labels(),
        ...(ipv6Obstacle() === undefined ? {} : { [IPV6_DISABLED_LABEL]: 'true' }),
      },
      plugins: [...PLUGINS, ...(info.volumePlugins ?? []).map((name) => ({ type: 'Volume', name }))],
    },
  };
}
