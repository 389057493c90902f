import type { WireEndpoint, WirePeer, WireService } from '@skep/wire';

import { dualStacksOf } from '../state/ipv6-overlays.ts';
import type { ServiceDirectory } from '../state/service-directory.ts';
import type { ClusterTopology } from '../state/state.ts';
import {
  buildNameIndex,
  type NameIndex,
  type NameSources,
  type NameTable,
  type NetworkNames,
} from './dns-names.ts';

interface LazySources extends Omit<NameSources, 'cluster'> {
  readonly cluster: ClusterTopology | undefined;
  readonly directory: ServiceDirectory;
}

/** The objects that can decide the records of one name or address. */
interface Slice {
  readonly services: readonly WireService[];
  readonly endpoints: readonly WireEndpoint[];
}

type Table = Exclude<keyof NetworkNames, 'id' | 'name'>;

/**
 * Returns the index of {@link buildNameIndex} without building it. Each lookup builds only the records of the services and
 * endpoints that have its name or address. The index must be replaced when the sources change.
 */
export function lazyNameIndex(sources: LazySources): NameIndex {
  const networks = new Map<string, NetworkNames | undefined>();
  let dualStacks: NameIndex['dualStacks'] | undefined;
  const get = (id: string): NetworkNames | undefined => {
    if (!networks.has(id)) {
      networks.set(id, lazyNetwork(id, sources));
    }
    return networks.get(id);
  };
  return {
    networks: { get },
    dualStacks: { get: (id) => (dualStacks ??= dualStacksOf(sources.cluster?.networks ?? [])).get(id) },
  };
}

function lazyNetwork(id: string, sources: LazySources): NetworkNames | undefined {
  const { cluster, directory } = sources;
  const local = {
    localNetworks: sources.localNetworks.filter((network) => network.id === id),
    containers: sources.containers.filter(({ attachments }) =>
      attachments.some(({ networkId }) => networkId === id),
    ),
  };
  const overlays = cluster?.networks.filter((network) => network.id === id) ?? [];
  const build = ({ services, endpoints }: Slice): NetworkNames | undefined => {
    const nodeIds = new Set(endpoints.map(({ nodeId }) => nodeId));
    const peers: readonly WirePeer[] = cluster?.peers.filter(({ nodeId }) => nodeIds.has(nodeId)) ?? [];
    const part = cluster && { cluster: { ...cluster, networks: overlays, peers, services, endpoints } };
    return buildNameIndex({ ...local, ...part }).networks.get(id);
  };
  const ofContainers = build({ services: [], endpoints: [] });
  if (ofContainers === undefined || overlays.length === 0) {
    return ofContainers;
  }
  // Only existing names and addresses are cached, so queries cannot make it grow.
  const built = new Map<string, NetworkNames | undefined>();
  const table = <T extends Table>(name: T, by: keyof typeof SLICES): NetworkNames[T] => {
    const lookUp: NameTable<unknown> = {
      get: (key) => {
        const cacheKey = `${by} ${key}`;
        const slice = built.has(cacheKey) ? undefined : SLICES[by](directory, id, key);
        if (slice !== undefined && slice.services.length + slice.endpoints.length > 0) {
          built.set(cacheKey, build(slice));
        }
        return (built.get(cacheKey) ?? ofContainers)[name].get(key);
      },
    };
    return lookUp as NetworkNames[T];
  };
  return {
    ...ofContainers,
    addresses: table('addresses', 'name'),
    hostnames: table('hostnames', 'name'),
    slots: table('slots', 'name'),
    ownNames: table('ownNames', 'address'),
    reverse: table('reverse', 'address'),
    reverseSlots: table('reverseSlots', 'address'),
  };
}

const SLICES = {
  name({ servicesBy, endpointsBy }: ServiceDirectory, networkId: string, name: string): Slice {
    const names = new Set([name, name.replace(/^tasks\./, '')]);
    const services = [...names].flatMap((each) => servicesBy.name.get(each));
    const members = services.flatMap(({ id }) => endpointsBy.service.get(id));
    return { services, endpoints: onNetwork(networkId, [...members, ...endpointsBy.name.get(name)]) };
  },
  address(
    { services, servicesBy, endpointsBy }: ServiceDirectory,
    networkId: string,
    address: string,
  ): Slice {
    const endpoints = onNetwork(networkId, endpointsBy.address.get(address));
    const owners = endpoints.flatMap(({ serviceId }) => services.get(serviceId) ?? []);
    return { services: [...new Set([...owners, ...servicesBy.address.get(address)])], endpoints };
  },
};

function onNetwork(id: string, endpoints: readonly WireEndpoint[]): WireEndpoint[] {
  return [...new Set(endpoints)].filter(({ networkId }) => networkId === id);
}
