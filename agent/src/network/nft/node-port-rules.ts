import { parseIp } from '@skep/kernel';
import { allowsProject } from '@skep/model/network-policy';

import { projectFinder, projectOfContainer, projectTags, type IsolationState } from '../state/isolation.ts';
import type { PlanInput } from '../state/plan-input.ts';
import type { ClusterTopology } from '../state/state.ts';
import { addressRules, deny, ruleFor, type Direction } from './policy-terms.ts';

/** A port of the routing mesh, or of the node `nodeId`. */
interface PublishedPort {
  /** `tcp . 8080` */
  readonly key: string;
  readonly nodeId?: string;
  readonly project: string;
  readonly allowProjects: readonly string[] | undefined;
}

/** The containers of one project that have the same access to the nodes. */
export interface Caller {
  readonly project: string;
  /** It may use only published ports and the proxy. Otherwise it may use every port that is not another project's. */
  readonly isConfined: boolean;
}

const keyOf = (protocol: string, port: number): string => `${protocol} . ${String(port)}`;

/** Decides which ports of the nodes a container may connect to. Only its own node can check this, because of masquerading. */
export class NodePortRules {
  /** All known addresses, by node ID. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** The proxy's ports, except those that the routing mesh has taken. */
  readonly proxyPorts: readonly number[];
  readonly tags: ReadonlyMap<string, number>;
  readonly #selfId: string;
  readonly #published: readonly PublishedPort[];

  constructor(
    { self, peers }: ClusterTopology,
    isolation: IsolationState,
    { containers, directory }: PlanInput,
  ) {
    const { projects, nodeAddresses, proxyPorts, policies, hostPorts } = isolation;
    const others = peers.filter(({ nodeId }) => nodeId !== self.nodeId);
    const known = [...others, { nodeId: self.nodeId, addr: self.dataPathAddr, otherAddrs: [] }];
    this.addresses = new Map(
      known.map(({ nodeId, addr, otherAddrs = [] }) => [
        nodeId,
        [addr, ...otherAddrs, ...(nodeAddresses[nodeId] ?? [])].filter((each) => parseIp(each) !== undefined),
      ]),
    );
    this.tags = projectTags(projects);
    this.#selfId = self.nodeId;
    const projectOf = projectFinder(projects);
    const allowed = new Map(policies.map(({ serviceId, allowProjects }) => [serviceId, allowProjects]));
    const mesh = directory.publishing.flatMap(({ id, name, ingressPorts }) =>
      ingressPorts.map(({ protocol, publishedPort = 0 }) => ({
        key: keyOf(protocol, publishedPort),
        project: projectOf(name),
        allowProjects: allowed.get(id),
      })),
    );
    this.proxyPorts = proxyPorts.filter((port) => !mesh.some(({ key }) => key === keyOf('tcp', port)));
    this.#published = [
      ...mesh,
      ...hostPorts.flatMap(({ serviceId, project, nodeId, ports }) =>
        ports.map(({ protocol, port }) => ({
          key: keyOf(protocol, port),
          nodeId,
          project,
          allowProjects: allowed.get(serviceId),
        })),
      ),
      ...containers.flatMap((container) =>
        container.publications.map(({ protocol, hostPort }) => ({
          key: keyOf(protocol, hostPort),
          nodeId: self.nodeId,
          project: projectOfContainer(container, projects),
          allowProjects: allowed.get(container.serviceId ?? ''),
        })),
      ),
    ];
  }

  /** Returns the rules for a caller's packets to any node. They give no verdict for a port that nothing publishes. */
  rulesFor(direction: Direction, { project, isConfined }: Caller): string[] {
    const isAllowed = (port: PublishedPort): boolean =>
      allowsProject(port.project, port.allowProjects, project);
    const allowed = isConfined ? this.#published.filter(isAllowed) : [];
    // A confined caller needs a denial only where a later rule would accept the port.
    const accepted = new Set([
      ...allowed.map(({ key }) => key),
      ...[...this.proxyPorts, DNS_PORT].map((port) => keyOf('tcp', port)),
      keyOf('udp', DNS_PORT),
    ]);
    const denied = this.#published.filter(
      (port) => !isAllowed(port) && (!isConfined || accepted.has(port.key)),
    );
    return [
      ...this.#portRules(direction, denied, deny(direction, 'node-ports')),
      ...this.#portRules(direction, allowed, 'accept'),
      ...this.#proxyRules(direction, project),
    ];
  }

  #portRules({ server, port }: Direction, ports: readonly PublishedPort[], verdict: string): string[] {
    const match = `meta l4proto . th ${port}`;
    const keysOn = (id: string | undefined): string[] =>
      ports.flatMap(({ nodeId, key }) => (nodeId === id ? [key] : []));
    const onNodes = ports.flatMap(({ nodeId = '', key }) =>
      (this.addresses.get(nodeId) ?? []).map((address) => `${address} . ${key}`),
    );
    return [
      ...ruleFor(match, keysOn(undefined), verdict),
      // Not only `local`, because a broadcast also reaches a UDP relay.
      ...ruleFor(`fib ${server} type != unicast ${match}`, keysOn(this.#selfId), verdict),
      ...addressRules(`${server} . ${match}`, onNodes, verdict),
    ];
  }

  /**
   * The proxy decides per domain, so it needs the caller's project. The tag travels in the urgent pointer of TCP, which
   * has no meaning without the flag URG, and which masquerading preserves.
   */
  #proxyRules(direction: Direction, project: string): string[] {
    const { name, port } = direction;
    if (this.proxyPorts.length === 0) {
      return [];
    }
    const match = `tcp ${port} { ${this.proxyPorts.join(', ')} }`;
    if (this.tags.size === 1 || name === 'reply') {
      return [`${match} accept`];
    }
    return [
      // IPv6 has no range for tagged clients. The client falls back to IPv4.
      `meta nfproto ipv6 ${match} reject with tcp reset`,
      // NAT skips an invalid packet, so the proxy would not learn its tag.
      `${match} ct state invalid drop`,
      `${match} tcp urgptr set ${String(this.tags.get(project) ?? 0)} accept`,
    ];
  }
}

export const DNS_PORT = 53;
