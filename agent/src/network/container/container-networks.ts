import { SwarmError, isSwarmError, requireIp } from '@skep/kernel';
import type { Logger } from 'pino';

import type {
  LiveNetwork,
  NetworkAttachment,
  NetworkProvider,
  NetworkRequest,
  PreparedNetwork,
} from '../../engine/api/network-provider.ts';
import type { DnsServer } from '../dns/dns-server.ts';
import { EMBEDDED_DNS_ADDRESS, renderResolvConf } from '../dns/resolv-conf.ts';
import type { ResolverConfig } from '../dns/resolv-conf.ts';
import type { HostNetwork } from '../host/host-network.ts';
import type { VethLink } from '../kernel/kernel-object.ts';
import { openSocket } from '../kernel/libc.ts';
import { openDns, runIpBatch, setNamespaceSysctls } from '../kernel/namespace-setup.ts';
import type { NamespaceDns } from '../kernel/namespace-setup.ts';
import type { NetnsDirectory } from '../kernel/netns.ts';
import type { HostPorts } from '../ports/host-ports.ts';
import type { KernelReconciler } from '../reconciler/kernel-reconciler.ts';
import type { Naming } from '../state/naming.ts';
import type { LocalAttachment, LocalContainer } from '../state/state.ts';
import { ContainerInterfaces } from './container-interfaces.ts';
import {
  findNetwork,
  freeInterfaceName,
  joinableNetworks,
  planAttachment,
  preparedNetwork,
} from './container-plan.ts';
import type { JoinableNetwork } from './container-plan.ts';
import { ContainerPorts } from './container-ports.ts';
import {
  isBehindMacvlan,
  isOnOverlay,
  isSubjectToPolicy,
  mayResolveOutside,
  needsEmbeddedDns,
  needsQueryFilter,
} from './container-resolvers.ts';
import {
  adoptedAttachments,
  defaultRouteLines,
  gatewaysOf,
  interfacePlan,
  isSelfContained,
  localContainer,
  takenAddresses,
} from './container-state.ts';
import type { GatewayNetworks } from './container-state.ts';
import { hostVethNames } from './interface-setup.ts';
import type { InterfacePlan } from './interface-setup.ts';

export interface ContainerNetworksOptions {
  readonly naming: Naming;
  readonly host: HostNetwork;
  readonly metadataAddresses: readonly string[];
  readonly netns: NetnsDirectory;
  readonly reconciler: KernelReconciler;
  readonly dns: DnsServer;
  readonly ports: HostPorts;
  /** The host's resolver configuration, with the servers of `swarmd --dns` if there are any. */
  readonly defaultResolvers: () => ResolverConfig;
  readonly logger: Logger;
  /** Called once, after the running containers are adopted. Reconciliation starts then. */
  readonly onAdopted: () => Promise<void>;
}

interface ContainerRecord {
  readonly request: NetworkRequest;
  readonly gateways: GatewayNetworks;
  readonly isEmbeddedDns: boolean;
}

/** The engine's {@link NetworkProvider}. Manages the namespaces, interfaces, published ports and DNS of containers. */
export class ContainerNetworks implements NetworkProvider {
  readonly metadataAddresses: readonly string[];
  readonly #options: ContainerNetworksOptions;
  readonly #interfaces: ContainerInterfaces;
  readonly #published: ContainerPorts;
  readonly #records = new Map<string, ContainerRecord>();
  /** Attachments being created. Their addresses are already reserved. */
  readonly #pending = new Map<string, LocalAttachment[]>();

  constructor(options: ContainerNetworksOptions) {
    this.#options = options;
    this.metadataAddresses = options.metadataAddresses;
    this.#interfaces = new ContainerInterfaces(options.netns);
    this.#published = new ContainerPorts(options.host, options.ports);
  }

  async prepare(
    request: NetworkRequest,
    namespacePath?: string,
    opened?: (path: string) => void,
  ): Promise<PreparedNetwork> {
    const { containerId } = request;
    const { host, netns, ports } = this.#options;
    if (host.containers.has(containerId) || this.#pending.has(containerId)) {
      await this.release(containerId);
    }
    const networks = this.#networks();
    try {
      const attachments = this.#planAll(request, networks);
      const gateways = gatewaysOf(attachments, networks, request);
      const isEmbeddedDns = this.#needsEmbeddedDns(request, attachments);
      const publications = this.#published.publish({ request, attachments, gateways });
      const plans = attachments.map((attachment) => this.#interfacePlan(attachment, networks, gateways));
      const openInside = (): NamespaceDns | undefined => {
        setNamespaceSysctls();
        return isEmbeddedDns ? openDns() : undefined;
      };
      const dnsSockets = netns.create(containerId, openInside, namespacePath);
      opened?.(netns.pathOf(containerId));
      const [created] = await Promise.all([
        this.#interfaces.create(containerId, request.containerName, plans),
        this.#serveDns(containerId, dnsSockets),
      ]);
      this.#records.set(containerId, { request, gateways, isEmbeddedDns });
      const container = localContainer(request, { attachments, publications, isRunning: false });
      await this.#register(container, created);
      return this.#prepared(container, networks);
    } catch (error) {
      await this.release(containerId);
      throw error;
    } finally {
      this.#pending.delete(containerId);
      if (!host.containers.has(containerId)) {
        ports.release(containerId);
      }
    }
  }

  async release(containerId: string): Promise<void> {
    const { dns, host, netns, ports, reconciler } = this.#options;
    // The kernel destroys a namespace in the background. Until then, a macvlan interface would block its MAC address.
    const macvlans = [...this.attachmentsOf(containerId), ...(this.#pending.get(containerId) ?? [])].filter(
      ({ networkId }) => host.localNetworks.get(networkId)?.macvlan?.parent !== undefined,
    );
    if (macvlans.length > 0 && netns.isAlive(containerId)) {
      await this.#discard(containerId, macvlans);
    }
    dns.detach(containerId);
    ports.release(containerId);
    this.#records.delete(containerId);
    this.#pending.delete(containerId);
    const container = host.containers.get(containerId);
    host.removeContainer(containerId);
    netns.remove(containerId);
    if (container !== undefined) {
      // The kernel deletes the links with the namespace, in batches and in the background.
      reconciler.forgetDevices(new Set(hostVethNames(this.#options.naming, container.attachments)));
      this.#reconcileInBackground(container);
    }
  }

  /** Deletes interfaces during cleanup, which must continue after a failure. */
  async #discard(containerId: string, attachments: readonly LocalAttachment[]): Promise<void> {
    const names = attachments.map(({ interfaceName }) => interfaceName);
    await this.#interfaces.remove(containerId, names).catch((err: unknown) => {
      this.#options.logger.warn({ err, containerId, names }, 'failed to delete container interfaces');
    });
  }

  async adopt(live: readonly LiveNetwork[]): Promise<void> {
    const { netns, logger } = this.#options;
    const liveIds = new Set(live.map((item) => item.request.containerId));
    for (const name of netns.list()) {
      if (!liveIds.has(name)) {
        netns.remove(name);
      }
    }
    for (const item of live) {
      try {
        await this.#adoptOne(item);
      } catch (err) {
        logger.error(
          { err, containerId: item.request.containerId },
          'failed to restore the network of a running container',
        );
      }
    }
    await this.#options.onAdopted();
  }

  async connect(containerId: string, attachment: NetworkAttachment): Promise<PreparedNetwork> {
    const { host, netns } = this.#options;
    const { container, record } = this.#require(containerId);
    const networks = this.#networks();
    const network = this.#findNetwork(networks, attachment.network);
    if (container.attachments.some((existing) => existing.networkId === network.id)) {
      throw new SwarmError(
        'already_exists',
        `endpoint with name ${container.name} already exists in network ${network.name}`,
        { details: { dockerStatus: 403 } },
      );
    }
    const created = planAttachment({
      containerId,
      interfaceName: freeInterfaceName(container.attachments, attachment),
      request: attachment,
      network,
      taken: this.#taken(network.id),
    });
    this.#pending.set(containerId, [created]);
    try {
      const attachments = [...container.attachments, created];
      const request = { ...record.request, attachments: [...record.request.attachments, attachment] };
      const gateways = gatewaysOf(attachments, networks, request);
      // The default routes move last, so that a failure leaves them intact.
      const plan = this.#interfacePlan(created, networks, record.gateways);
      const links = await this.#interfaces.create(containerId, container.name, [plan]);
      const publications = this.#published.move(container, record.gateways, {
        request,
        attachments,
        gateways,
      });
      await this.#moveRoutes(container, { before: record.gateways, gateways, attachments, networks });
      const isEmbeddedDns = record.isEmbeddedDns || this.#needsEmbeddedDns(request, attachments);
      if (isEmbeddedDns && !record.isEmbeddedDns) {
        await this.#serveDns(containerId, netns.enter(containerId, openDns));
      }
      this.#records.set(containerId, { request, gateways, isEmbeddedDns });
      const current = host.containers.get(containerId) ?? container;
      const next = { ...current, attachments, publications };
      await this.#register(next, links);
      return this.#prepared(next, networks);
    } catch (error) {
      if (!this.attachmentsOf(containerId).includes(created)) {
        await this.#discard(containerId, [created]);
      }
      throw error;
    } finally {
      this.#pending.delete(containerId);
    }
  }

  async disconnect(containerId: string, network: string): Promise<PreparedNetwork> {
    const { host, reconciler } = this.#options;
    const { container, record } = this.#require(containerId);
    const networks = this.#networks();
    const { id, name } = findNetwork(networks, network);
    const removed = container.attachments.find((attachment) => attachment.networkId === id);
    if (removed === undefined) {
      throw new SwarmError('not_found', `container ${container.name} is not connected to network ${name}`);
    }
    const attachments = container.attachments.filter((attachment) => attachment !== removed);
    const request = {
      ...record.request,
      attachments: record.request.attachments.filter((item) => item.network !== id && item.network !== name),
    };
    const gateways = gatewaysOf(attachments, networks, request);
    const publications = this.#published.move(container, record.gateways, { request, attachments, gateways });
    await this.#interfaces.remove(containerId, [removed.interfaceName]);
    await this.#moveRoutes(container, { before: record.gateways, gateways, attachments, networks });
    reconciler.forgetDevices(new Set(hostVethNames(this.#options.naming, [removed])));
    this.#records.set(containerId, { ...record, request, gateways });
    const current = host.containers.get(containerId) ?? container;
    const changed = { ...current, attachments, publications };
    host.putContainer(changed);
    await reconciler.reconcile();
    return this.#prepared(changed, networks);
  }

  async #moveRoutes(
    { containerId, name }: LocalContainer,
    change: Parameters<typeof defaultRouteLines>[0],
  ): Promise<void> {
    for (const [family, lines] of defaultRouteLines(change)) {
      await this.#options.netns.enter(containerId, () => runIpBatch(family, lines, name));
    }
  }

  /**
   * Prefers the name, which is readable and survives recreating the network. Returns the ID if the name is ambiguous.
   */
  referenceOf(reference: string): string | undefined {
    const networks = this.#networks();
    try {
      const { id, name } = findNetwork(networks, reference);
      return findNetwork(networks, name).id === id ? name : id;
    } catch (error) {
      // The invalid reference is reported when a container joins it.
      if (isSwarmError(error)) {
        return undefined;
      }
      throw error;
    }
  }

  running(containerId: string, isRunning: boolean, pid: number): void {
    const { host, netns } = this.#options;
    if (isRunning) {
      netns.handOver(containerId, pid);
    }
    const container = host.containers.get(containerId);
    if (container !== undefined && container.isRunning !== isRunning) {
      host.putContainer({ ...container, isRunning });
      this.#reconcileInBackground(container);
    }
  }

  /** Returns the resolvers to which a container's query for an outside name goes. `isDomain` tests that name. */
  serversOf(containerId: string, isDomain: () => boolean): readonly string[] {
    const { host, defaultResolvers } = this.#options;
    const record = this.#records.get(containerId);
    const configured = record?.request.dns.nameservers ?? [];
    const hasRoute = (record?.gateways.ipv4 ?? record?.gateways.ipv6) !== undefined;
    if (!hasRoute || !mayResolveOutside(host.containers.get(containerId), host.cluster, isDomain)) {
      return configured.filter((server) => this.#isOnlyReachableFromContainer(containerId, server));
    }
    return configured.length > 0 ? configured : defaultResolvers().nameservers;
  }

  /** Opens a socket in the container's namespace for a resolver on an overlay or macvlan network, which the host is not on. */
  socketToward(containerId: string, server: string): number | undefined {
    const address = requireIp(server.includes(':') ? '::' : '0.0.0.0');
    const request = { protocol: 'udp', address, port: 0, mode: 'hold' } as const;
    const { host } = this.#options;
    const isOwn = this.#records.get(containerId)?.request.dns.nameservers?.includes(server) === true;
    const isChecked = isOwn && isSubjectToPolicy(server, host.containers.get(containerId), host);
    return isChecked || this.#isOnlyReachableFromContainer(containerId, server)
      ? this.#options.netns.enter(containerId, () => openSocket(request))
      : undefined;
  }

  #isOnlyReachableFromContainer(containerId: string, server: string): boolean {
    const attachments = this.attachmentsOf(containerId);
    const record = this.#records.get(containerId);
    const isJoined = ({ id }: JoinableNetwork): boolean =>
      attachments.some(({ networkId }) => networkId === id);
    return (
      isOnOverlay(server, attachments, this.#options.host.cluster?.networks ?? []) ||
      (record?.request.dns.nameservers?.includes(server) === true &&
        isBehindMacvlan(server, this.#networks().filter(isJoined), record.gateways))
    );
  }

  /** Returns a container's attachments in DNS lookup order. */
  attachmentsOf(containerId: string): readonly LocalAttachment[] {
    return this.#options.host.containers.get(containerId)?.attachments ?? [];
  }

  close(): void {
    this.#interfaces.close();
  }

  /** Whether containers are, or are about to be, attached to a network. */
  isInUse(networkId: string): boolean {
    return this.#taken(networkId).size > 0;
  }

  isBeingCreated(device: string): boolean {
    return hostVethNames(this.#options.naming, [...this.#pending.values()].flat()).includes(device);
  }

  async #adoptOne(item: LiveNetwork): Promise<void> {
    const { host, netns } = this.#options;
    const { request, prepared, pid } = item;
    const { containerId } = request;
    netns.handOver(containerId, pid);
    if (!netns.isAlive(containerId)) {
      throw new SwarmError(
        'not_found',
        `the network namespace of container ${request.containerName} no longer exists`,
      );
    }
    const networks = this.#networks();
    const attachments = adoptedAttachments(request, prepared);
    const gateways = gatewaysOf(attachments, networks, request);
    const publications = this.#published.restore({ request, attachments, gateways }, prepared.ports);
    const isEmbeddedDns = prepared.resolvConf.includes(`nameserver ${EMBEDDED_DNS_ADDRESS}\n`);
    this.#records.set(containerId, { request, gateways, isEmbeddedDns });
    host.putContainer(localContainer(request, { attachments, publications, isRunning: true }));
    // Last, so that the container stays adopted if DNS setup fails.
    if (isEmbeddedDns) {
      await this.#serveDns(containerId, netns.enter(containerId, openDns));
    }
  }

  async #serveDns(containerId: string, opened: NamespaceDns | undefined): Promise<void> {
    if (opened !== undefined) {
      this.#options.dns.attach(containerId, opened.sockets);
      await opened.redirect();
    }
  }

  /** Adds a container with new interfaces to the state, and reconciles if the kernel needs further changes. */
  async #register(container: LocalContainer, created: readonly VethLink[]): Promise<void> {
    const { host, reconciler } = this.#options;
    reconciler.recordCreated(created);
    if (
      !isSelfContained(host.putContainer(container), host.localNetworks, host.cluster) ||
      created.some(({ master }) => master === undefined)
    ) {
      await reconciler.reconcile();
      // A pass ignores a veth that has vanished, because most belong to containers that have exited.
      const lost = created.find(({ name }) => !reconciler.hasDevice(name));
      if (lost !== undefined) {
        throw new SwarmError(
          'unavailable',
          `the interface ${lost.name} of container ${container.name} was deleted during its setup`,
        );
      }
    }
  }

  #planAll(request: NetworkRequest, networks: readonly JoinableNetwork[]): LocalAttachment[] {
    const planned: LocalAttachment[] = [];
    // Registered first, so that each planned address is reserved at once.
    this.#pending.set(request.containerId, planned);
    for (const requested of request.attachments) {
      const network = this.#findNetwork(networks, requested.network);
      planned.push(
        planAttachment({
          containerId: request.containerId,
          interfaceName: freeInterfaceName(planned, requested, request.attachments),
          request: requested,
          network,
          taken: this.#taken(network.id),
        }),
      );
    }
    return planned;
  }

  #interfacePlan(
    attachment: LocalAttachment,
    networks: readonly JoinableNetwork[],
    gateways: GatewayNetworks,
  ): InterfacePlan {
    const { naming, host } = this.#options;
    const { underlayMtu } = host.observed;
    return interfacePlan(attachment, { naming, underlayMtu, networks, gateways });
  }

  #needsEmbeddedDns(request: NetworkRequest, attachments: readonly LocalAttachment[]): boolean {
    const resolvers = { own: request.dns.nameservers, host: this.#options.defaultResolvers().nameservers };
    return (
      needsQueryFilter(request, this.#options.host) ||
      needsEmbeddedDns(attachments, this.#networks(), resolvers)
    );
  }

  #prepared(container: LocalContainer, networks: readonly JoinableNetwork[]): PreparedNetwork {
    const { record } = this.#require(container.containerId);
    return preparedNetwork({
      container,
      networks,
      netnsPath: this.#options.netns.pathOf(container.containerId),
      resolvConf: renderResolvConf({
        host: this.#options.defaultResolvers(),
        dns: record.request.dns,
        isEmbedded: record.isEmbeddedDns,
      }),
    });
  }

  #require(containerId: string): { container: LocalContainer; record: ContainerRecord } {
    const container = this.#options.host.containers.get(containerId);
    const record = this.#records.get(containerId);
    if (container === undefined || record === undefined) {
      throw new SwarmError('not_found', `container ${containerId.slice(0, 12)} has no network on this host`);
    }
    return { container, record };
  }

  #taken(networkId: string): ReadonlySet<string> {
    return takenAddresses(networkId, this.#options.host.containers.values(), this.#pending.values());
  }

  #networks(): JoinableNetwork[] {
    const { host } = this.#options;
    return joinableNetworks(host.usableLocalNetworks(), host.cluster?.networks ?? []);
  }

  /** @throws SwarmError `failed_precondition` for a network that this host cannot join. */
  #findNetwork(networks: readonly JoinableNetwork[], reference: string): JoinableNetwork {
    const network = findNetwork(networks, reference);
    const conflict = this.#options.host.joinProblem(network.id);
    if (conflict !== undefined) {
      throw new SwarmError('failed_precondition', conflict);
    }
    return network;
  }

  #reconcileInBackground(changed: LocalContainer): void {
    const { host, reconciler } = this.#options;
    if (!isSelfContained(changed, host.localNetworks, host.cluster)) {
      // The reconciler logs, counts and retries a failed pass.
      reconciler.reconcile().catch(() => undefined);
    }
  }
}
