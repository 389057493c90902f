import { isDeepEqual } from '@skep/kernel';
import type { WireEndpoint, WireNetwork, WirePeer } from '@skep/wire';

import { activeOverlays, ipv6Overlay, usablePeers, type ActiveOverlay } from '../state/active-overlays.ts';
import { withIpv6Publications } from '../state/ipv6-publications.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { hasBridge, type ClusterTopology, type LocalContainer } from '../state/state.ts';
import { overlayIpv6Problem } from './plan.ts';

/** The validated input, indexed by ID. It does not depend on services and endpoints. */
export interface PlanContext {
  readonly input: PlanInput;
  readonly networks: ReadonlyMap<string, WireNetwork>;
  /** Each active network, for IPv4 and then for IPv6. */
  readonly overlays: ReadonlyMap<string, readonly ActiveOverlay[]>;
  /** The IPv4 side of the ingress network. */
  readonly ingress: ActiveOverlay | undefined;
  readonly peers: Peers;
  readonly containers: ReadonlyMap<string, LocalContainer>;
  /** The interfaces of running containers, as `NETWORK ADDRESS`. */
  readonly running: ReadonlySet<string>;
  /** The IDs of the local tasks that wait for their first passed health check. */
  readonly starting: ReadonlySet<string | undefined>;
  readonly hasIpv6: boolean;
  /** One message for each omitted part of the input. */
  readonly problems: readonly string[];
}

interface Peers {
  readonly usable: ReadonlyMap<string, WirePeer>;
  readonly all: ReadonlyMap<string, WirePeer>;
}

/** Shares the peers with the previous context if they are the same. */
export function contextOf(rawInput: PlanInput, previous: PlanContext | undefined): PlanContext {
  const problems: string[] = [];
  const input = withIpv6Publications(withUsableIpv6(withHostSideOnly(rawInput), problems), problems);
  const { cluster, containers, localNetworks } = input;
  const ipv4 = activeOverlays(input, problems);
  const overlays = new Map(ipv4.map((one) => [one.network.id, [one, ...usableIpv6(one, input, problems)]]));
  const before = previous?.input.cluster;
  const isSame = isDeepEqual([before?.self, before?.peers], [cluster?.self, cluster?.peers]);
  return {
    input,
    networks: new Map(cluster?.networks.map((network) => [network.id, network])),
    overlays,
    ingress: ipv4.find(({ network }) => network.isIngress),
    peers: previous !== undefined && isSame ? previous.peers : peersOf(cluster),
    containers: new Map(containers.map((container) => [container.containerId, container])),
    running: new Set(
      containers.flatMap(({ isRunning, attachments }) =>
        isRunning ? attachments.map(({ networkId, address = '' }) => `${networkId} ${address}`) : [],
      ),
    ),
    starting: new Set(containers.filter(({ isStarting }) => isStarting).map(({ taskId }) => taskId)),
    hasIpv6:
      [...overlays.values()].some(({ length }) => length > 1) ||
      localNetworks.some(({ ipv6 }) => ipv6 !== undefined),
    problems,
  };
}

/** Returns what this host knows about the container of an endpoint. */
export function localStateOf(
  { nodeId, networkId, address, taskId }: WireEndpoint,
  { input, running, starting }: PlanContext,
): { readonly isRunning: boolean; readonly isStarting: boolean } {
  const isLocal = nodeId === input.cluster?.self.nodeId;
  return {
    isRunning: isLocal && running.has(`${networkId} ${address}`),
    isStarting: isLocal && starting.has(taskId),
  };
}

function peersOf(cluster: ClusterTopology | undefined): Peers {
  return {
    usable: new Map(cluster && usablePeers(cluster).map((peer) => [peer.nodeId, peer])),
    all: new Map(cluster?.peers.map((peer) => [peer.nodeId, peer])),
  };
}

/** If this host cannot carry a network's IPv6 traffic, its running containers keep IPv4. */
function usableIpv6(overlay: ActiveOverlay, { host }: PlanInput, problems: string[]): ActiveOverlay[] {
  const problem = overlayIpv6Problem(overlay.network, host);
  if (problem !== undefined) {
    problems.push(problem);
  }
  return problem === undefined ? [ipv6Overlay(overlay) ?? []].flat() : [];
}

/** The host does not route macvlan networks. One with a parent needs nothing, and one without needs a bridge with no address. */
function withHostSideOnly(input: PlanInput): PlanInput {
  const skipped = new Set(input.localNetworks.filter((network) => !hasBridge(network)).map(({ id }) => id));
  return {
    ...input,
    localNetworks: input.localNetworks.filter(hasBridge).map((network) => {
      const { subnet: _subnet, gateway: _gateway, ipv6: _ipv6, ...bare } = network;
      return network.macvlan === undefined ? network : { ...bare, isInternal: true };
    }),
    containers:
      skipped.size === 0
        ? input.containers
        : input.containers.map((container) => ({
            ...container,
            attachments: container.attachments.filter(({ networkId }) => !skipped.has(networkId)),
          })),
  };
}

/** Reduces the networks to IPv4 if the host has lost IPv6. */
function withUsableIpv6(input: PlanInput, problems: string[]): PlanInput {
  if (input.host.ipv6 !== undefined || input.localNetworks.every(({ ipv6 }) => ipv6 === undefined)) {
    return input;
  }
  return {
    ...input,
    localNetworks: input.localNetworks.map(({ ipv6, ...network }) => {
      if (ipv6 !== undefined) {
        problems.push(`network ${network.name}: IPv6 is unavailable on this host; containers use IPv4 only`);
      }
      return network;
    }),
  };
}
