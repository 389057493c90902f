import { parseIp, present } from '@skep/kernel';
import { DEFAULT_PROJECT, shortName } from '@skep/model';
import type { WireEndpoint, WirePolicy } from '@skep/wire';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import { hasNoDestinations } from '../state/egress.ts';
import {
  projectFinder,
  projectOfContainer,
  serviceNameOf,
  taggedAddress,
  type IsolationState,
} from '../state/isolation.ts';
import { routedVethName } from '../state/naming.ts';
import type { PlanInput } from '../state/plan-input.ts';
import type { ClusterTopology, LocalContainer } from '../state/state.ts';
import { planBridgeGuard, type GuardedPort } from './bridge-guard.ts';
import { DNS_PORT, NodePortRules, type Caller } from './node-port-rules.ts';
import { onBridge, policyChains, policySets } from './policy-base.ts';
import {
  DIRECTIONS,
  FAMILIES,
  REQUEST,
  acceptRules,
  addressRules,
  deny,
  familyOf,
  portMatch,
  type Direction,
} from './policy-terms.ts';
import type { NftChain, NftModel } from './render-nft.ts';
import { grantsOf, sourcesOf, type Sources } from './source-rules.ts';

/** The tables that isolate projects and enforce network policies. */
interface PolicyTables {
  readonly inet: NftModel;
  /** Only while an isolated task is on a bridge. */
  readonly bridge?: NftModel;
}

type EndpointsOf = (overlay: ActiveOverlay) => readonly WireEndpoint[];

/** Plans the policy tables. A cluster without projects and policies has none. `overlays` has each network once per family. */
export function planPolicy(
  input: PlanInput,
  overlays: readonly ActiveOverlay[],
  endpointsOf: EndpointsOf,
): PolicyTables | undefined {
  const { cluster } = input;
  return (
    cluster?.isolation &&
    new PolicyPlanner(input, cluster, cluster.isolation, { overlays, endpointsOf }).plan()
  );
}

/** The containers that share the chains for their outgoing connections. */
interface Client extends Caller {
  /** Names the chains. */
  readonly id: string;
  readonly policy?: WirePolicy | undefined;
  /** It cannot send queries to the host's resolvers. */
  readonly isDnsClosed?: boolean;
}

const OTHER_CLIENTS: Client = { id: 'default', project: DEFAULT_PROJECT, isConfined: false };
const EVERY_ADDRESS = ['0.0.0.0/0', '::/0'];

class PolicyPlanner {
  readonly #input: PlanInput;
  readonly #isolation: IsolationState;
  readonly #overlays: readonly ActiveOverlay[];
  readonly #endpointsOf: EndpointsOf;
  readonly #nodes: NodePortRules;
  readonly #vxlanPort: string;
  readonly #projectOf: (name: string) => string;
  readonly #chains: Map<string, NftChain>;
  readonly #sets = new Map(
    policySets().map(([name, set]) => [name, { ...set, elements: new Map<string, string>() }]),
  );
  readonly #sources = new Map<string, Sources>();

  constructor(
    input: PlanInput,
    cluster: ClusterTopology,
    isolation: IsolationState,
    {
      overlays,
      endpointsOf,
    }: { readonly overlays: readonly ActiveOverlay[]; readonly endpointsOf: EndpointsOf },
  ) {
    this.#endpointsOf = endpointsOf;
    this.#input = input;
    this.#isolation = isolation;
    this.#overlays = overlays;
    this.#nodes = new NodePortRules(cluster, isolation, input);
    this.#vxlanPort = String(cluster.self.dataPathPort);
    this.#projectOf = projectFinder(isolation.projects);
    this.#chains = new Map(policyChains(input.naming, OTHER_CLIENTS.id));
  }

  plan(): PolicyTables {
    for (const address of [...this.#nodes.addresses.values()].flat()) {
      this.#put(`nodes_${familyOf(address)}`, address);
    }
    for (const { subnet, gateway } of this.#overlays.flatMap(({ subnets }) => subnets)) {
      this.#put(`overlays_${familyOf(subnet)}`, subnet);
      this.#put(`gateways_${familyOf(gateway)}`, gateway);
    }
    DIRECTIONS.forEach((direction) => this.#clientChain(direction, OTHER_CLIENTS));
    const policies = new Map(this.#isolation.policies.map((policy) => [policy.serviceId, policy]));
    const guarded = this.#input.containers.flatMap((container) =>
      this.#addContainer(container, policies.get(container.serviceId ?? '')),
    );
    const addresses = guarded.map(({ attachment }) => attachment.address);
    this.#chains.set('between_bridges', {
      rules: [
        'ct status dnat accept',
        ...['saddr', 'daddr'].flatMap((end) => addressRules(end, addresses, 'drop')),
      ],
    });
    if (this.#isolation.projects.length > 0 && this.#nodes.proxyPorts.length > 0) {
      const hook = 'type nat hook input priority 100; policy accept;';
      this.#chains.set('input_nat', { hook, rules: this.#tagRules() });
    }
    const inet = { sets: this.#sets, chains: this.#chains };
    return guarded.length === 0 ? { inet } : { inet, bridge: planBridgeGuard(this.#input.naming, guarded) };
  }

  #put(set: string, key: string, value = ''): void {
    present(this.#sets.get(set), `nft set ${set}`).elements.set(key, value);
  }

  /** Adds a chain unless it exists, and returns its name. */
  #chain(name: string, rules: () => string[]): string {
    if (!this.#chains.has(name)) {
      this.#chains.set(name, { rules: rules() });
    }
    return name;
  }

  /** Returns the container's interfaces on bridges, if it is isolated. */
  #addContainer(container: LocalContainer, policy: WirePolicy | undefined): GuardedPort[] {
    const project = projectOfContainer(container, this.#isolation.projects);
    const isConfined = project !== DEFAULT_PROJECT || policy?.allowTo !== undefined;
    if (!isConfined && policy?.allowFrom === undefined) {
      return [];
    }
    const hasOwnRules = policy !== undefined && (policy.allowTo ?? policy.nodePorts) !== undefined;
    const own = hasOwnRules ? { id: `service_${policy.serviceId}`, policy } : { id: `project_${project}` };
    const isDnsClosed = hasNoDestinations(container, this.#input.cluster);
    const client = isConfined ? { ...own, project, isConfined, isDnsClosed } : OTHER_CLIENTS;
    return container.attachments.flatMap((attachment): GuardedPort[] => {
      const { networkId, endpointId, address = '' } = attachment;
      const network = this.#input.localNetworks.find(({ id }) => id === networkId);
      const device = `"${routedVethName(this.#input.naming, endpointId)}"`;
      for (const direction of DIRECTIONS) {
        const [map, key] = network === undefined ? ['clients', device] : ['bridge_clients', address];
        this.#put(`${direction.name}_${map}`, key, `goto ${this.#clientChain(direction, client)}`);
        const server = policy && this.#serverChain(direction, container, networkId, policy);
        if (server !== undefined) {
          this.#put(`${direction.name}_servers`, device, `goto ${server}`);
        }
      }
      return network === undefined ? [] : [{ attachment: { ...attachment, address }, network }];
    });
  }

  /** Returns the chain that checks the clients of a service on one overlay network. Its own tasks are always allowed. */
  #serverChain(
    direction: Direction,
    container: LocalContainer,
    networkId: string,
    { serviceId, allowFrom }: WirePolicy,
  ): string | undefined {
    const views = this.#overlays.filter(({ network }) => network.id === networkId);
    const [overlay] = views;
    if (allowFrom === undefined || overlay === undefined || overlay.network.isIngress) {
      return undefined;
    }
    return this.#chain(`${direction.name}_server_${serviceId}_${String(overlay.network.vni)}`, () => {
      const sources =
        this.#sources.get(networkId) ?? sourcesOf(views.flatMap(this.#endpointsOf), this.#projectOf);
      this.#sources.set(networkId, sources);
      const project = this.#projectOf(container.name);
      const service = shortName(project, serviceNameOf(container.name)).toLowerCase();
      return [
        // A client of a host-mode port. The main table drops all other traffic from outside the network.
        `meta ${direction.side}group != ${String(overlay.group)} accept`,
        ...acceptRules(direction, direction.client, grantsOf([{ project, service }, ...allowFrom], sources)),
        deny(direction, 'allow-from'),
      ];
    });
  }

  /** Returns the chain for the packets between a client and anything but an overlay network. */
  #clientChain(direction: Direction, client: Client): string {
    const { name, server, port } = direction;
    return this.#chain(`${name}_${client.id}`, () => {
      // VXLAN is not authenticated, and masquerading would give the packet the address of this node.
      const vxlan = `udp ${port} ${this.#vxlanPort} ${deny(direction, 'node-ports')}`;
      const nodes = this.#chain(`${name}_nodes_${client.id}`, () => [
        vxlan,
        'meta l4proto { icmp, ipv6-icmp } accept',
        ...(client.policy?.nodePorts ?? []).map((ports) => `${portMatch(direction, ports)} accept`),
        client.policy?.isQuarantined === true
          ? deny(direction, 'allow-to')
          : `goto ${this.#portsChain(direction, client)}`,
      ]);
      const grants = client.policy?.allowTo?.flatMap(({ cidr, ports }) =>
        (cidr === undefined ? EVERY_ADDRESS : [cidr.replace(/^([\d.]+)\/32$/, '$1')]).map((peer) => ({
          peer,
          ports,
        })),
      );
      return [
        `fib ${server} type { local, broadcast, anycast, multicast } goto ${nodes}`,
        ...FAMILIES.map((ip) => `${ip} ${server} @nodes_${ip} goto ${nodes}`),
        // A node can have addresses that the cluster does not know.
        ...(client.isConfined ? [vxlan] : []),
        ...(grants === undefined
          ? []
          : [
              ...acceptRules(direction, server, grants),
              ...this.#resolverRules(direction, client),
              deny(direction, 'allow-to'),
            ]),
      ];
    });
  }

  #portsChain(direction: Direction, caller: Client): string {
    const { project, isConfined, isDnsClosed = false } = caller;
    const kind = isConfined ? `${isDnsClosed ? 'closed' : 'confined'}_${project}` : 'open';
    return this.#chain(`${direction.name}_ports_${kind}`, () => [
      ...this.#nodes.rulesFor(direction, caller),
      ...(isConfined ? [...this.#resolverRules(direction, caller), deny(direction, 'node-ports')] : []),
    ]);
  }

  /** A task on the default bridge sends its queries to the host's resolvers itself. */
  #resolverRules(direction: Direction, { isDnsClosed = false }: Client): string[] {
    if (isDnsClosed) {
      return [];
    }
    const { naming, host } = this.#input;
    const resolvers = (host.resolvers ?? []).filter((address) => parseIp(address)?.family === 4);
    const match = `meta l4proto { tcp, udp } th ${direction.port} ${String(DNS_PORT)} ${onBridge(naming, direction)}`;
    return addressRules(direction.server, resolvers, `${match} accept`);
  }

  /** Turns the tag of a connection to the proxy into its source address. */
  #tagRules(): string[] {
    const { proxyPorts, tags } = this.#nodes;
    const { naming } = this.#input;
    const addresses = [...tags.values()].map((tag) => `${String(tag)} : ${taggedAddress(tag)}`);
    const chain = this.#chain('tagged', () => [
      `snat ip to tcp urgptr map { ${addresses.join(', ')} }`,
      `snat ip to ${taggedAddress(0)}`,
    ]);
    return [`iifname "${naming.devicePrefix}v*"`, onBridge(naming, REQUEST), 'ip saddr @nodes_ip'].map(
      (from) =>
        `meta nfproto ipv4 tcp dport { ${proxyPorts.join(', ')} } tcp urgptr != 0 ${from} goto ${chain}`,
    );
  }
}
