import { SwarmError } from '@skep/kernel';

import type { NetworkProvider } from '../../engine/api/network-provider.ts';
import type {
  LocalNetworkSpec,
  NetworkApi,
  NetworkStats,
  NetworkDetails,
} from '../../network/api/network-api.ts';

function fakeNetwork(id: string, name: string, driver: NetworkDetails['driver']): NetworkDetails {
  return {
    id: id.padEnd(64, '0'),
    name,
    createdAtMs: 1_700_000_000_000,
    scope: 'local',
    driver,
    isInternal: false,
    isAttachable: false,
    isIngress: false,
    isIpv6: false,
    ipam: driver === 'bridge' ? [{ subnet: '172.17.0.0/16', gateway: '172.17.0.1' }] : [],
    options: {},
    labels: {},
    containers: [],
    peers: [],
  };
}

/** In-memory local networks. */
export class FakeNetworks implements NetworkApi {
  readonly views = new Map<string, NetworkDetails>(
    [
      fakeNetwork('b1', 'bridge', 'bridge'),
      fakeNetwork('h1', 'host', 'host'),
      fakeNetwork('a1', 'none', 'null'),
    ].map((item) => [item.name, item]),
  );

  get provider(): NetworkProvider {
    throw new SwarmError('unimplemented', 'the fake has no provider');
  }

  hostNetworks(): readonly string[] {
    return [];
  }

  async updateCluster(): Promise<void> {
    await Promise.resolve();
  }

  async clearClusterState(): Promise<void> {
    await Promise.resolve();
  }

  async createLocalNetwork(spec: LocalNetworkSpec): Promise<NetworkDetails> {
    const created: NetworkDetails = {
      ...fakeNetwork(`l${String(this.views.size)}`, spec.name, 'bridge'),
      isInternal: spec.isInternal ?? false,
      labels: spec.labels ?? {},
      options: spec.options ?? {},
    };
    this.views.set(spec.name, created);
    return created;
  }

  async removeLocalNetwork(network: string): Promise<void> {
    const found = this.inspectNetwork(network);
    if (['bridge', 'host', 'none'].includes(found.name)) {
      throw new SwarmError(
        'failed_precondition',
        `${found.name} is a pre-defined network and cannot be removed`,
      );
    }
    this.views.delete(found.name);
  }

  async pruneLocalNetworks(filter: (network: NetworkDetails) => boolean = () => true): Promise<string[]> {
    const pruned = [...this.views.values()].filter(
      (item) => !['bridge', 'host', 'none'].includes(item.name) && filter(item),
    );
    for (const item of pruned) {
      this.views.delete(item.name);
    }
    return pruned.map(({ name }) => name);
  }

  inspectNetwork(network: string): NetworkDetails {
    const found = [...this.views.values()].find(
      (item) => item.name === network || item.id === network || item.id.startsWith(network),
    );
    if (found === undefined) {
      throw new SwarmError('not_found', `network ${network} not found`);
    }
    return found;
  }

  listNetworks(scope?: 'local'): NetworkDetails[] {
    return [...this.views.values()].filter((view) => scope === undefined || view.scope === scope);
  }

  listServices(): [] {
    return [];
  }

  stats(): NetworkStats {
    return { reconciles: 0, problems: [] };
  }

  async close(): Promise<void> {
    await Promise.resolve();
  }

  async removeAll(): Promise<void> {
    await Promise.resolve();
  }
}
