import { MultiMap, isDeepEqual } from '@skep/kernel';
import type { WireEndpoint, WireService } from '@skep/wire';

import type { ClusterUpdate } from './state.ts';

/** The IDs of what has changed in a {@link ServiceDirectory}. */
export interface DirectoryChanges {
  readonly services: Set<string>;
  readonly endpoints: Set<string>;
  /** The networks of those endpoints. */
  readonly networks: Set<string>;
}

const noChanges = (): DirectoryChanges => ({
  services: new Set(),
  endpoints: new Set(),
  networks: new Set(),
});

type Lookup<V extends object> = Pick<MultiMap<V>, 'get'>;
type Indexing = 'add' | 'delete';

/** The services and endpoints that this node knows, with indexes. Names are indexed in lower case. */
export class ServiceDirectory {
  readonly #services = new Map<string, WireService>();
  readonly #endpoints = new Map<string, WireEndpoint>();
  #publishing: readonly WireService[] | undefined = [];
  readonly #withPorts = new Set<WireService>();
  readonly #servicesBy = {
    network: new MultiMap<WireService>(),
    name: new MultiMap<WireService>(),
    address: new MultiMap<WireService>(),
  };
  readonly #endpointsBy = {
    service: new MultiMap<WireEndpoint>(),
    network: new MultiMap<WireEndpoint>(),
    node: new MultiMap<WireEndpoint>(),
    name: new MultiMap<WireEndpoint>(),
    address: new MultiMap<WireEndpoint>(),
  };
  #changes = noChanges();

  get services(): ReadonlyMap<string, WireService> {
    return this.#services;
  }

  get endpoints(): ReadonlyMap<string, WireEndpoint> {
    return this.#endpoints;
  }

  /** `network` and `address` are those of a virtual IP. */
  get servicesBy(): Readonly<Record<'network' | 'name' | 'address', Lookup<WireService>>> {
    return this.#servicesBy;
  }

  get endpointsBy(): Readonly<
    Record<'service' | 'network' | 'node' | 'name' | 'address', Lookup<WireEndpoint>>
  > {
    return this.#endpointsBy;
  }

  /** The services with ports in the routing mesh, by ID. It is the same array until one of them changes. */
  get publishing(): readonly WireService[] {
    this.#publishing ??= [...this.#withPorts].sort((a, b) => (a.id < b.id ? -1 : 1));
    return this.#publishing;
  }

  apply({ isComplete, services, endpoints }: Omit<ClusterUpdate, 'topology'>): void {
    if (isComplete) {
      omitted(this.#services, services).forEach((id) => this.#setService(id, undefined));
      omitted(this.#endpoints, endpoints).forEach((id) => this.#setEndpoint(id, undefined));
    }
    services.forEach((service, id) => this.#setService(id, service));
    endpoints.forEach((endpoint, id) => this.#setEndpoint(id, endpoint));
  }

  /** Returns what has changed since the previous call. Only the planner calls it. */
  takeChanges(): DirectoryChanges {
    const changes = this.#changes;
    this.#changes = noChanges();
    return changes;
  }

  #setService(id: string, service: WireService | undefined): void {
    if (replace(this.#services, id, service, (each, how) => this.#indexService(each, how))) {
      this.#changes.services.add(id);
    }
  }

  #setEndpoint(id: string, endpoint: WireEndpoint | undefined): void {
    if (replace(this.#endpoints, id, endpoint, (each, how) => this.#indexEndpoint(each, how))) {
      this.#changes.endpoints.add(id);
    }
  }

  #indexService(service: WireService, how: Indexing): void {
    for (const { networkId, address } of service.virtualIps) {
      this.#servicesBy.network[how](networkId, service);
      this.#servicesBy.address[how](address, service);
    }
    for (const name of [service.name, ...service.aliases.flatMap(({ names }) => names)]) {
      this.#servicesBy.name[how](name.toLowerCase(), service);
    }
    if (service.ingressPorts.length > 0) {
      this.#withPorts[how](service);
      this.#publishing = undefined;
    }
  }

  #indexEndpoint(endpoint: WireEndpoint, how: Indexing): void {
    const by = this.#endpointsBy;
    by.service[how](endpoint.serviceId, endpoint);
    by.network[how](endpoint.networkId, endpoint);
    by.node[how](endpoint.nodeId, endpoint);
    by.address[how](endpoint.address, endpoint);
    by.name[how](endpoint.taskName.toLowerCase(), endpoint);
    endpoint.aliases?.forEach((name) => by.name[how](name.toLowerCase(), endpoint));
    this.#changes.networks.add(endpoint.networkId);
  }
}

function omitted(known: ReadonlyMap<string, unknown>, listed: ReadonlyMap<string, unknown>): string[] {
  return [...known.keys()].filter((id) => !listed.has(id));
}

/** Replaces or removes an entry and updates its indexes. Returns whether that has changed anything. */
function replace<V>(
  table: Map<string, V>,
  id: string,
  value: V | undefined,
  index: (value: V, how: Indexing) => void,
): boolean {
  const old = table.get(id);
  if (isDeepEqual(old, value)) {
    return false;
  }
  if (old !== undefined) {
    table.delete(id);
    index(old, 'delete');
  }
  if (value !== undefined) {
    table.set(id, value);
    index(value, 'add');
  }
  return true;
}
