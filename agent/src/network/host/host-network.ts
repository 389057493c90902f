import { defined, isDeepEqual } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { isPublicAddress } from '@skep/model/node-addresses';

import type { NameIndex } from '../dns/dns-names.ts';
import { lazyNameIndex } from '../dns/lazy-names.ts';
import { overlayIpv6Problem } from '../plan/plan.ts';
import type { EgressByService } from '../state/egress-store.ts';
import { NODE_INDEX_MAX } from '../state/naming.ts';
import type { Naming } from '../state/naming.ts';
import type { HostFacts, PlanInput } from '../state/plan-input.ts';
import { ServiceDirectory } from '../state/service-directory.ts';
import type { ClusterTopology, ClusterUpdate, LocalContainer, LocalNetwork } from '../state/state.ts';
import { bridgeConflicts, nodeAddresses, subnetConflicts } from './subnet-conflicts.ts';

export interface HostNetworkOptions {
  readonly naming: Naming;
  /** The servers of `swarmd --dns`. */
  readonly nameservers?: readonly string[] | undefined;
  readonly metadataAddresses?: readonly string[];
  /** Returns why this host cannot encrypt, if it cannot. */
  readonly encryptionObstacle?: () => string | undefined;
}

/** Facts observed on the host that the plan needs. */
export interface ObservedHost extends Pick<
  HostFacts,
  | 'underlayMtu'
  | 'isBehindNat'
  | 'allRpFilter'
  | 'hasFastPath'
  | 'hasNumberedMaps'
  | 'hasBridgeFilter'
  | 'ipv6'
> {
  /** Gateways of the host's default routes. */
  readonly gateways?: readonly string[];
  readonly resolvers?: readonly string[];
  /** See `parseHostNetworks`. */
  readonly networks?: readonly string[];
}

/** The desired network state of this host: local networks, containers and the cluster state. Does no I/O. */
export class HostNetwork {
  readonly directory = new ServiceDirectory();
  readonly #localNetworks = new Map<string, LocalNetwork>();
  readonly #containers = new Map<string, LocalContainer>();
  #egress: EgressByService = {};
  #observed: ObservedHost = { underlayMtu: 1500, allRpFilter: 0, hasFastPath: false, hasNumberedMaps: false };
  readonly #options: HostNetworkOptions;
  #cluster: ClusterTopology | undefined;
  /** The data path address that this process has seen first in the cluster. */
  #firstAddress: string | undefined;
  #nodeIndexes: ReadonlyMap<string, number> = new Map();
  /** These are derived on first use. */
  #names: NameIndex | undefined;
  #conflicts: ReadonlyMap<string, string> | undefined;
  #input: PlanInput | undefined;

  constructor(options: HostNetworkOptions) {
    this.#options = options;
  }

  get localNetworks(): ReadonlyMap<string, LocalNetwork> {
    return this.#localNetworks;
  }

  get containers(): ReadonlyMap<string, LocalContainer> {
    return this.#containers;
  }

  get observed(): ObservedHost {
    return this.#observed;
  }

  set observed(observed: ObservedHost) {
    if (!isDeepEqual(observed, this.#observed)) {
      this.#observed = observed;
      this.#conflicts = this.#input = undefined;
    }
  }

  get cluster(): ClusterTopology | undefined {
    return this.#cluster;
  }

  get nodeIndexes(): ReadonlyMap<string, number> {
    return this.#nodeIndexes;
  }

  /** Undefined leaves the cluster. */
  updateCluster(update: ClusterUpdate | undefined): void {
    const { publishing } = this.directory;
    const cluster = update?.topology;
    this.directory.apply(update ?? { isComplete: true, services: new Map(), endpoints: new Map() });
    if (cluster !== this.#cluster) {
      const nodeIds = cluster?.peers.map(({ nodeId }) => nodeId);
      this.#nodeIndexes =
        nodeIds === undefined ? this.#nodeIndexes : assignNodeIndexes(this.#nodeIndexes, nodeIds);
      this.#cluster = cluster;
      this.#firstAddress = cluster && (this.#firstAddress ?? cluster.self.dataPathAddr);
      this.#conflicts = this.#input = undefined;
    }
    if (publishing !== this.directory.publishing) {
      this.#input = undefined;
    }
    this.#markServing();
    this.#names = undefined;
  }

  /** A task that has served once does not count as starting when it stops. */
  #markServing(): void {
    const starting = [...this.#containers.values()].filter(({ isStarting }) => isStarting);
    if (starting.length === 0) {
      return;
    }
    const local = this.directory.endpointsBy.node.get(this.#cluster?.self.nodeId ?? '');
    const serving = new Set(
      local.filter(({ isServing, role }) => isServing || role !== undefined).map(({ taskId }) => taskId),
    );
    for (const container of starting.filter(({ taskId = '' }) => serving.has(taskId))) {
      this.putContainer({ ...container, isStarting: false });
    }
  }

  restoreNodeIndexes(indexes: Readonly<Record<string, number>>): void {
    this.#nodeIndexes = new Map(Object.entries(indexes));
    this.#input = undefined;
  }

  /** Applies the limits of the services to their running and future containers. */
  setEgress(egress: EgressByService): void {
    this.#egress = egress;
    for (const container of this.#containers.values()) {
      if (!isDeepEqual(container.egress, this.egressOf(container))) {
        this.putContainer(container);
      }
    }
  }

  egressOf({
    serviceId = '',
    egress,
  }: Pick<LocalContainer, 'serviceId' | 'egress'>): LocalContainer['egress'] {
    return Object.hasOwn(this.#egress, serviceId) ? this.#egress[serviceId] : egress;
  }

  /** Returns the container with its limits. */
  putContainer(given: LocalContainer): LocalContainer {
    const egress = this.egressOf(given);
    const container = egress === undefined ? given : { ...given, egress };
    this.#containers.set(container.containerId, container);
    this.#names = this.#input = undefined;
    return container;
  }

  removeContainer(containerId: string): void {
    this.#containers.delete(containerId);
    this.#names = this.#input = undefined;
  }

  putLocalNetwork(network: LocalNetwork): void {
    this.#localNetworks.set(network.id, network);
    this.#names = this.#conflicts = this.#input = undefined;
  }

  removeLocalNetwork(networkId: string): void {
    this.#localNetworks.delete(networkId);
    this.#names = this.#conflicts = this.#input = undefined;
  }

  /** Returns the local networks, without their IPv6 settings if the host has no IPv6. */
  usableLocalNetworks(): LocalNetwork[] {
    return [...this.localNetworks.values()].map((network) => {
      const { ipv6, ...rest } = network;
      return ipv6 === undefined || this.observed.ipv6 !== undefined ? network : rest;
    });
  }

  /** Returns the DNS name index, which is valid until the next change. */
  names(): NameIndex {
    this.#names ??= lazyNameIndex({
      localNetworks: [...this.localNetworks.values()],
      containers: [...this.containers.values()],
      cluster: this.#cluster,
      directory: this.directory,
    });
    return this.#names;
  }

  /**
   * Returns the reason, by ID, for each overlay network that is skipped because its subnet conflicts with this host.
   */
  conflictingNetworks(): ReadonlyMap<string, string> {
    this.#conflicts ??=
      this.#cluster === undefined
        ? new Map()
        : subnetConflicts(this.#cluster, this.observed, [...this.localNetworks.values()]);
    return this.#conflicts;
  }

  subnetProblems(): string[] {
    const bridges = bridgeConflicts(this.#cluster, this.observed.networks ?? [], [
      ...this.localNetworks.values(),
    ]);
    return [...this.conflictingNetworks().values(), ...bridges];
  }

  /** Returns the subnets and addresses that a new local network should not hide. */
  neededRanges(): string[] {
    return [...(this.observed.networks ?? []), ...nodeAddresses(this.#cluster)];
  }

  /** Returns why containers cannot join a network on this host, if so. */
  joinProblem(networkId: string): string | undefined {
    const overlay = this.#cluster?.networks.find(({ id }) => id === networkId);
    const obstacle = isEncryptedNetwork(overlay?.driverOpts)
      ? this.#options.encryptionObstacle?.()
      : undefined;
    if (overlay !== undefined && obstacle !== undefined) {
      return `network ${overlay.name} is encrypted, and this node cannot encrypt: ${obstacle}`;
    }
    return (
      overlay && (this.conflictingNetworks().get(networkId) ?? overlayIpv6Problem(overlay, this.observed))
    );
  }

  /** Whether a network has IPv6, so that the host may have to forward it. */
  get usesIpv6(): boolean {
    return [...this.localNetworks.values(), ...(this.#cluster?.networks ?? [])].some(
      ({ ipv6 }) => ipv6 !== undefined,
    );
  }

  /** Mesh ports of all services, as `tcp/8080`. */
  meshPorts(): Set<string> {
    return new Set(
      this.directory.publishing.flatMap((service) =>
        service.ingressPorts
          .filter((port) => port.publishMode === 'ingress' && (port.publishedPort ?? 0) > 0)
          .map((port) => `${port.protocol}/${String(port.publishedPort)}`),
      ),
    );
  }

  /** Returns the same object until anything changes but endpoints and the services without published ports. */
  planInput(): PlanInput {
    this.#input ??= this.#newInput();
    return this.#input;
  }

  #newInput(): PlanInput {
    const cluster = this.#cluster && withEncryptedMove(this.#cluster, this.#firstAddress);
    const conflicting = this.conflictingNetworks();
    return defined({
      naming: this.#options.naming,
      directory: this.directory,
      host: defined({
        underlayMtu: this.observed.underlayMtu,
        isBehindNat: this.observed.isBehindNat,
        allRpFilter: this.observed.allRpFilter,
        hasFastPath: this.observed.hasFastPath,
        hasNumberedMaps: this.observed.hasNumberedMaps,
        hasBridgeFilter: this.observed.hasBridgeFilter,
        metadataAddresses: this.#options.metadataAddresses,
        ipv6: this.observed.ipv6,
        resolvers: [...(this.#options.nameservers ?? []), ...(this.observed.resolvers ?? [])],
        nodeIndexes: this.#nodeIndexes,
        heldPorts: new Set<string>(),
      }),
      localNetworks: [...this.localNetworks.values()],
      containers: [...this.containers.values()],
      cluster:
        cluster === undefined
          ? undefined
          : { ...cluster, networks: cluster.networks.filter(({ id }) => !conflicting.has(id)) },
    });
  }
}

/** A host that has moved to a public address encrypts at once, before the leader has recorded the move. */
function withEncryptedMove(cluster: ClusterTopology, firstAddress: string | undefined): ClusterTopology {
  const { dataPathAddr } = cluster.self;
  return dataPathAddr !== firstAddress && isPublicAddress(dataPathAddr)
    ? { ...cluster, portSettings: { ...cluster.portSettings, hasEncryptedLinks: true } }
    : cluster;
}

/**
 * Assigns each node an index for the routing mesh's packet marks. A node keeps its index. A freed index is reused as
 * late as possible, because connections of its former node may still carry it.
 */
export function assignNodeIndexes(
  previous: ReadonlyMap<string, number>,
  nodeIds: readonly string[],
): ReadonlyMap<string, number> {
  const present = new Set(nodeIds);
  const indexes = new Map([...previous].filter(([nodeId]) => present.has(nodeId)));
  const used = new Set(indexes.values());
  const formerMax = Math.max(0, ...previous.values());
  let candidate = formerMax;
  for (const nodeId of [...present].sort()) {
    if (indexes.has(nodeId)) {
      continue;
    }
    for (let tries = 0; tries < NODE_INDEX_MAX; tries += 1) {
      candidate = (candidate % NODE_INDEX_MAX) + 1;
      if (!used.has(candidate)) {
        indexes.set(nodeId, candidate);
        used.add(candidate);
        break;
      }
    }
  }
  return indexes;
}
