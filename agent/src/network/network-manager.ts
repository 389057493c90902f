import { randomBytes } from 'node:crypto';
import { release } from 'node:os';
import { join } from 'node:path';
import { Underlay } from './host/underlay.ts';
import { isLocalAddress } from './kernel/local-address.ts';

import { SwarmError, newHexId } from '@skep/kernel';
import { METADATA_ADDRESSES } from '@skep/model/cloud-metadata';
import type { Logger } from 'pino';

import type { NetworkProvider } from '../engine/api/network-provider.ts';
import type {
  Denials,
  LocalNetworkSpec,
  NetworkApi,
  NetworkStats,
  NetworkDetails,
  PortConflicts,
  ServiceView,
} from './api/network-api.ts';
import { ConntrackCleaner } from './conntrack/conntrack-cleaner.ts';
import { ContainerNetworks } from './container/container-networks.ts';
import { decideDns } from './dns/dns-answer.ts';
import { DnsServer } from './dns/dns-server.ts';
import { HostResolvers } from './dns/host-resolvers.ts';
import type { ResolverConfig } from './dns/resolv-conf.ts';
import { NetworkEncryption } from './encryption/network-encryption.ts';
import { FastPath } from './fastpath/fast-path.ts';
import { DenialCounter } from './host/denial-counter.ts';
import { HostNetwork } from './host/host-network.ts';
import { findByReference, listViews, serviceViews } from './host/network-views.ts';
import { newLocalNetwork } from './host/new-local-network.ts';
import { hasDockerBridge } from './kernel/docker-engine.ts';
import { NetnsDirectory } from './kernel/netns.ts';
import { checkNftVersion, hasBridgeFilter } from './kernel/nft-version.ts';
import { ipv6Obstacle, observeIpv6, observeKernel, observeNftJson, readSysctl } from './kernel/observe.ts';
import type { Observation } from './kernel/observe.ts';
import {
  parseForeignDevices,
  parseForeignSubnets,
  parseGateways,
  parseHostNetworks,
  parseNonBridges,
  parseHostAddresses,
  parseHostIpv6Addresses,
} from './kernel/parse-ip.ts';
import { releaseParents, withParent } from './macvlan/parent-links.ts';
import type { NetworkManagerOptions } from './network-options.ts';
import { parseDeniedFlows } from './nft/parse-denials.ts';
import { ourTables } from './nft/render-nft.ts';
import type { NetworkPlan } from './plan/plan.ts';
import { NetworkPlanner } from './plan/planner.ts';
import { PublishedPorts } from './ports/published-ports.ts';
import { KernelReconciler } from './reconciler/kernel-reconciler.ts';
import { ClusterStore } from './state/cluster-store.ts';
import { EgressStore } from './state/egress-store.ts';
import { overlayPools } from './state/ipv6-overlays.ts';
import { projectOfContainer } from './state/isolation.ts';
import { LocalNetworkStore } from './state/local-network-store.ts';
import { DEFAULT_NAMING, type Naming } from './state/naming.ts';
import { poolsOf, type ClusterUpdate, type LocalNetwork, type PredefinedIds } from './state/state.ts';

/** Manages all networks of one host. Open it, pass `provider` to the engine, then set the cluster state. */
export class NetworkManager implements NetworkApi {
  readonly provider: NetworkProvider;
  readonly encryption: NetworkEncryption;
  readonly #options: NetworkManagerOptions;
  readonly #naming: Naming;
  readonly #logger: Logger;
  readonly #host: HostNetwork;
  readonly #underlay = new Underlay(isLocalAddress);
  readonly #denials = new DenialCounter();
  readonly #netns: NetnsDirectory;
  readonly #reconciler: KernelReconciler;
  readonly #ports: PublishedPorts;
  readonly #dns: DnsServer;
  readonly #containers: ContainerNetworks;
  readonly #flows: ConntrackCleaner;
  readonly #fastPath: FastPath;
  readonly #resolvers: HostResolvers;
  readonly #localStore: LocalNetworkStore;
  readonly #clusterStore: ClusterStore;
  readonly #egress: EgressStore;
  readonly #planner = new NetworkPlanner();
  /** The deletion of the conntrack entries that the last pass has made stale. */
  #cleanup: Promise<void> | undefined;
  #predefined: PredefinedIds = { hostId: '', noneId: '', createdAtMs: 0 };
  #foreignSubnets: readonly string[] = [];
  #hostAddresses: readonly string[] = [];
  #hostIpv6Addresses: readonly string[] = [];
  #listings = { addresses: '', routes: '' };
  #isDomain: ClusterUpdate['isDomain'];
  #rotation = 0;
  #isAdopted = false;
  #isClosed = false;

  private constructor(options: NetworkManagerOptions) {
    this.#options = options;
    const tunnelNetns = join(options.runDir, 'tunnel', 'wireguard');
    this.#naming = { ...(options.naming ?? DEFAULT_NAMING), tunnelNetns };
    this.#logger = options.logger.child({ component: 'network' });
    this.#ports = new PublishedPorts({ ...options, logger: this.#logger }, () => this.#reconcileIfAdopted());
    this.#flows = new ConntrackCleaner(this.#logger);
    this.#fastPath = new FastPath(this.#logger, options.kernelRelease ?? release());
    this.#resolvers = new HostResolvers(this.#logger);
    const tunnel = { ...this.#naming, port: 0, ...options.wireguard };
    this.encryption = new NetworkEncryption({ ...tunnel, stateDir: options.stateDir, logger: this.#logger });
    const encryptionObstacle = (): string | undefined => this.encryption.obstacle;
    const metadataAddresses = [...METADATA_ADDRESSES, ...(options.metadataAddresses ?? [])];
    this.#host = new HostNetwork({
      metadataAddresses,
      naming: this.#naming,
      nameservers: options.nameservers,
      encryptionObstacle,
    });
    this.#netns = new NetnsDirectory(join(options.runDir, 'netns'));
    this.#localStore = new LocalNetworkStore(options.stateDir, this.#logger);
    this.#clusterStore = new ClusterStore(options.stateDir, this.#logger);
    this.#egress = new EgressStore(options.stateDir, this.#logger);
    this.#host.setEgress(this.#egress.current);
    this.#reconciler = new KernelReconciler({
      naming: this.#naming,
      logger: this.#logger,
      fastPath: this.#fastPath,
      encryption: this.encryption,
      monotonicMs: () => performance.now(),
      plan: () => this.#plan(),
      isBeingCreated: (device) => this.#containers.isBeingCreated(device),
      onObserved: (observation) => {
        this.#onObserved(observation);
      },
      onReconciled: (plan, isNewTable) => {
        this.#cleanup = this.#flows.applied(plan, isNewTable);
      },
    });
    this.#dns = new DnsServer(
      {
        decide: (containerId, question) =>
          decideDns(question, {
            index: this.#host.names(),
            attachments: this.#containers.attachmentsOf(containerId),
            project: projectOfContainer(
              this.#host.containers.get(containerId),
              this.#host.cluster?.isolation?.projects,
            ),
            rotation: (this.#rotation = (this.#rotation + 1) % 0x10000),
          }),
        serversOf: (containerId, name) =>
          this.#containers.serversOf(containerId, () => this.#isDomain?.(name) === true),
        openSocketFor: (containerId, server) => this.#containers.socketToward(containerId, server),
      },
      this.#logger,
    );
    this.#containers = new ContainerNetworks({
      naming: this.#naming,
      host: this.#host,
      metadataAddresses,
      netns: this.#netns,
      reconciler: this.#reconciler,
      dns: this.#dns,
      ports: this.#ports.host,
      defaultResolvers: () => this.#defaultResolvers(),
      logger: this.#logger,
      onAdopted: () => this.#onAdopted(),
    });
    this.provider = this.#containers;
  }

  /**
   * Loads the saved state and observes the host. The kernel is not changed until the engine calls `provider.adopt`.
   * @throws SwarmError `data_loss` if the list of local networks is corrupt, `unavailable` without iproute2.
   */
  static async open(options: NetworkManagerOptions): Promise<NetworkManager> {
    const manager = new NetworkManager(options);
    await manager.#load();
    return manager;
  }

  async updateCluster(update: ClusterUpdate): Promise<void> {
    const { topology } = update;
    const isNewTopology = topology !== this.#host.cluster;
    const usedIpv6 = isNewTopology && this.#host.usesIpv6;
    this.#host.updateCluster(update);
    this.#clusterStore.save(this.#host, update);
    this.#isDomain = update.isDomain ?? this.#isDomain;
    if (update.egress !== undefined) {
      this.#host.setEgress(this.#egress.update(update.egress, this.#host.containers.values()));
    }
    if (isNewTopology) {
      this.#ports.reserved.setSettings(topology.portSettings);
      this.encryption.setCluster(topology);
      if (this.#host.usesIpv6 !== usedIpv6) {
        this.#observeIpv6();
      }
      this.#observeUnderlay();
      for (const clash of this.#host.conflictingNetworks().values()) {
        this.#logger.error(
          { clash },
          'skipped an overlay network whose subnet conflicts with an address in use',
        );
      }
    }
    await this.#reconcileIfAdopted();
    await this.#cleanup;
  }

  async clearClusterState(): Promise<void> {
    this.#host.updateCluster(undefined);
    this.#ports.reserved.setSettings(undefined);
    this.encryption.setCluster(undefined);
    this.#clusterStore.save(this.#host);
    await this.#reconcileIfAdopted();
  }

  async createLocalNetwork(spec: LocalNetworkSpec): Promise<NetworkDetails> {
    const hasOptions = spec.configFrom !== undefined || Object.keys(spec.options ?? {}).length > 0;
    if (spec.isIpv6 === true || hasOptions || hasDockerBridge()) {
      this.#onObserved(await observeKernel(this.#naming, new Map()));
    }
    if (this.listNetworks().some((network) => network.name === spec.name)) {
      throw new SwarmError('name_conflict', `network with name ${spec.name} already exists`);
    }
    const network = this.#newNetwork(spec, false);
    this.#host.putLocalNetwork(network);
    this.#observeIpv6();
    try {
      const prepared = await withParent(this.#naming, network);
      if (this.#host.localNetworks.has(network.id)) {
        this.#host.putLocalNetwork(prepared);
      }
      this.#persistLocal(true);
      await this.#reconcileIfAdopted();
    } catch (error) {
      this.#host.removeLocalNetwork(network.id);
      this.#persistLocal();
      await releaseParents(this.#naming, [network], this.#host.localNetworks);
      throw error;
    }
    return this.inspectNetwork(network.id);
  }

  async removeLocalNetwork(reference: string): Promise<void> {
    const view = this.inspectNetwork(reference);
    const network = this.#host.localNetworks.get(view.id);
    if (network === undefined || network.isDefault) {
      throw new SwarmError(
        view.scope === 'swarm' ? 'failed_precondition' : 'permission_denied',
        view.scope === 'swarm'
          ? `network ${view.name} belongs to the cluster; remove it on a manager`
          : `${view.name} is a pre-defined network and cannot be removed`,
      );
    }
    if (this.#containers.isInUse(network.id)) {
      const names = view.containers.map((container) => container.name).join(', ');
      throw new SwarmError(
        'failed_precondition',
        `error while removing network: network ${view.name} has active endpoints (${names}); disconnect them first`,
        { details: { dockerStatus: 403 } },
      );
    }
    if (this.listNetworks().some(({ configFrom }) => configFrom === network.name)) {
      throw new SwarmError('failed_precondition', `configuration network "${network.name}" is in use`);
    }
    await this.#remove([network]);
  }

  async pruneLocalNetworks(filter?: (network: NetworkDetails) => boolean): Promise<string[]> {
    const unused = this.listNetworks()
      .filter((view) => view.isConfigOnly !== true && (filter?.(view) ?? true))
      .flatMap(({ id }) => this.#host.localNetworks.get(id) ?? [])
      .filter(({ id, isDefault }) => !isDefault && !this.#containers.isInUse(id));
    if (unused.length > 0) {
      await this.#remove(unused);
    }
    return unused.map(({ name }) => name);
  }

  async #remove(networks: readonly LocalNetwork[]): Promise<void> {
    for (const { id } of networks) {
      this.#host.removeLocalNetwork(id);
    }
    this.#persistLocal();
    await releaseParents(this.#naming, networks, this.#host.localNetworks);
    await this.#reconcileIfAdopted();
  }

  listServices(networkId: string): ServiceView[] {
    return serviceViews(this.#host, networkId);
  }

  inspectNetwork(reference: string): NetworkDetails {
    return findByReference(this.listNetworks(), reference);
  }

  listNetworks(scope?: 'local'): NetworkDetails[] {
    return listViews(this.#host, this.#predefined, scope);
  }

  stats(): NetworkStats {
    const { passes, problems } = this.#reconciler.stats;
    return { reconciles: passes, problems: [...problems, ...this.#host.subnetProblems()] };
  }

  watchPortConflicts(listener: (conflicts: PortConflicts) => void): void {
    this.#ports.onConflicts = listener;
  }

  hostAddresses(): readonly string[] {
    return this.#hostAddresses;
  }

  hostIpv6Addresses(): readonly string[] {
    return this.#hostIpv6Addresses;
  }

  async denials(): Promise<Denials | undefined> {
    const { inet } = ourTables(this.#naming.nftTable);
    const flows = this.#host.cluster?.isolation && parseDeniedFlows(await observeNftJson(inet, 'sets'));
    return flows && this.#denials.update(flows, this.#host, performance.now());
  }

  hostNetworks(): readonly string[] {
    return this.#host.observed.networks ?? [];
  }

  async close(): Promise<void> {
    if (this.#isClosed) {
      return;
    }
    this.#isClosed = true;
    await this.#reconciler.close();
    await this.encryption.close();
    this.#fastPath.close();
    this.#dns.close();
    await this.#ports.close();
    this.#containers.close();
    this.#netns.close();
  }

  async removeAll(): Promise<void> {
    if (this.#isClosed) {
      return;
    }
    await this.#reconciler.close();
    this.#dns.close();
    this.#netns.removeAll();
    await this.#reconciler.removeAll();
    await this.encryption.removeAll();
    await releaseParents(this.#naming, [...this.#host.localNetworks.values()], new Map());
    await this.close();
  }

  async #load(): Promise<void> {
    const hasNumberedMaps = await checkNftVersion(this.#options.nftVersion);
    this.#onObserved(await observeKernel(this.#naming, new Map()));
    this.#host.observed = {
      ...this.#host.observed,
      hasNumberedMaps,
      hasBridgeFilter: await hasBridgeFilter(),
      allRpFilter: Number((await readSysctl('ipv4/conf/all/rp_filter')) ?? '0'),
    };
    await Promise.all([this.encryption.start(), this.#ports.reserved.start()]);
    this.#loadLocal();
    this.#loadCluster();
  }

  #onObserved(observation: Observation): void {
    const { addresses, routes } = observation.listings;
    this.#listings = { addresses, routes };
    this.#hostAddresses = parseHostAddresses(this.#naming, addresses);
    this.#hostIpv6Addresses = parseHostIpv6Addresses(this.#naming, addresses);
    this.#ports.mesh.dockerPorts = observation.dockerMeshPorts;
    this.#ports.invalidate();
    this.#foreignSubnets = parseForeignSubnets(this.#naming, addresses);
    const gateways = parseGateways(observation.listings.routes);
    const resolvers = this.#resolvers.read().nameservers;
    const networks = parseHostNetworks(this.#naming, observation.listings, [...gateways, ...resolvers]);
    this.#host.observed = { ...this.#host.observed, gateways, resolvers, networks };
    this.#observeIpv6();
    this.#observeUnderlay();
  }

  #defaultResolvers(): ResolverConfig {
    const { nameservers = [] } = this.#options;
    const host = this.#resolvers.read();
    return nameservers.length === 0 ? host : { ...host, nameservers };
  }

  #loadLocal(): void {
    const file = this.#localStore.read();
    const nowMs = Date.now();
    this.#predefined = file?.predefined ?? {
      hostId: newHexId(randomBytes),
      noneId: newHexId(randomBytes),
      createdAtMs: nowMs,
    };
    for (const network of file?.networks ?? []) {
      this.#host.putLocalNetwork(network);
    }
    if (![...this.#host.localNetworks.values()].some((network) => network.isDefault)) {
      const options = { 'com.docker.network.bridge.default_bridge': 'true' };
      this.#host.putLocalNetwork(this.#newNetwork({ name: 'bridge', options }, true));
      this.#persistLocal();
    }
  }

  #loadCluster(): void {
    const { nodeIndexes = {}, update } = this.#clusterStore.read() ?? {};
    this.#host.restoreNodeIndexes(nodeIndexes);
    if (update !== undefined) {
      const topology = { ...update.topology, portSettings: this.#ports.reserved.settings, isCached: true };
      this.#host.updateCluster({ ...update, topology });
      this.#observeUnderlay();
    }
  }

  async #onAdopted(): Promise<void> {
    this.#isAdopted = true;
    this.#observeUnderlay();
    await this.#reconciler.reconcile();
  }

  #plan(): NetworkPlan {
    const hasFastPath = this.#host.cluster !== undefined && this.#fastPath.isSupported;
    if (hasFastPath !== this.#host.observed.hasFastPath) {
      this.#host.observed = { ...this.#host.observed, hasFastPath };
    }
    if (this.#host.observed.ipv6 === undefined) {
      this.#observeIpv6();
    }
    return this.#planner.plan(this.#ports.apply(this.#host.planInput(), () => this.#host.meshPorts()));
  }

  #newNetwork(spec: LocalNetworkSpec, isDefault: boolean): LocalNetwork {
    const existing = [...this.#host.localNetworks.values()];
    return newLocalNetwork({
      spec,
      id: spec.id ?? newHexId(randomBytes),
      naming: this.#naming,
      isDefault,
      nowMs: Date.now(),
      existing,
      taken: [
        ...existing.flatMap((network) => poolsOf(network)),
        ...(this.#host.cluster?.networks ?? []).flatMap(overlayPools),
      ].map(({ subnet }) => subnet),
      nonBridges: parseNonBridges(this.#listings.addresses),
      hostSubnets: this.#foreignSubnets,
      avoided: this.#host.neededRanges(),
      ipv6Obstacle: ipv6Obstacle(),
      hasDocker: hasDockerBridge(),
      hostSeed: this.#predefined.hostId,
    });
  }

  /** The host forwards IPv6, and must know which devices accept router advertisements, only if a network uses IPv6. */
  #observeIpv6(): void {
    const { ipv6: _before, ...observed } = this.#host.observed;
    const ipv6 = observeIpv6(
      this.#host.usesIpv6 ? parseForeignDevices(this.#naming, this.#listings.addresses) : [],
    );
    this.#host.observed = { ...observed, ...(ipv6 === undefined ? {} : { ipv6 }) };
  }

  #observeUnderlay(): void {
    const { cluster, observed } = this.#host;
    this.#host.observed = { ...observed, ...(cluster && this.#underlay.observe(cluster, this.#listings)) };
  }

  async #reconcileIfAdopted(): Promise<void> {
    if (this.#isAdopted) {
      await this.#reconciler.reconcile();
    }
  }

  #persistLocal(mustSucceed = false): void {
    const networks = [...this.#host.localNetworks.values()];
    this.#localStore.write({ predefined: this.#predefined, networks }, mustSucceed);
  }
}
