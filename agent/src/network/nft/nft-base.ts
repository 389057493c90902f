import type { IpFamily } from '@skep/kernel';

import { tunnelVxlanPrefix } from '../state/naming.ts';
import { INBOUND_ONLY_SET, NO_METADATA_SET, egressChains, egressJumps } from './egress-rules.ts';
import type { VxlanGuard } from './vxlan-guard.ts';

import type { NftChain, NftSet } from './render-nft.ts';

const KEYWORDS = {
  4: { ip: 'ip', type: 'ipv4_addr', icmp: 'icmp' },
  6: { ip: 'ip6', type: 'ipv6_addr', icmp: 'ipv6-icmp' },
} as const;

type Sets = Readonly<Record<string, Omit<NftSet, 'elements'>>>;

/** Returns the set and map definitions of a family's table. The routing mesh has rules only for IPv4. */
export function baseSets(family: IpFamily, hasNumberedMaps: boolean): Sets {
  const { ip, type } = KEYWORDS[family];
  return {
    /** Pairs of input and output device groups that belong to the same network. */
    same_network: { kind: 'set', definition: 'type devgroup . devgroup' },
    internal: { kind: 'set', definition: 'type devgroup' },
    /** All container subnets, and those with external connectivity. */
    subnets: { kind: 'set', definition: `type ${type}; flags interval` },
    masqueraded: { kind: 'set', definition: `type ${type}; flags interval` },
    published: { kind: 'map', definition: `type inet_proto . inet_service : ${type} . inet_service` },
    published_on: {
      kind: 'map',
      definition: `type ${type} . inet_proto . inet_service : ${type} . inet_service`,
    },
    gateways: { kind: 'map', definition: `type ${type} : ${type}; flags interval` },
    /** Each local container's address paired with itself, to detect hairpin connections. */
    hairpin: { kind: 'set', definition: `type ${type} . ${type}` },
    [NO_METADATA_SET]: { kind: 'set', definition: `type ${type}` },
    vip_addresses: { kind: 'set', definition: `type ${type}` },
    service_vips: { kind: 'map', definition: `type devgroup . ${type} : verdict` },
    /** Maps a starting task and its service's VIP to the task itself. */
    own_service: { kind: 'map', definition: `type ${type} . ${type} : ${type}` },
    ...(family === 4 ? MESH_SETS : {}),
    // Maps a VIP and a backend index to the backend's address.
    ...(hasNumberedMaps
      ? {
          service_targets: {
            kind: 'map',
            definition: `typeof ${ip} daddr . numgen random mod 2 : ${ip} daddr`,
          },
        }
      : {}),
    // The same for a port of the routing mesh, and the backend's address and port.
    ...(hasNumberedMaps && family === 4
      ? {
          mesh_targets: {
            kind: 'map',
            definition: 'typeof meta l4proto . th dport . numgen random mod 2 : ip daddr . th dport',
          },
        }
      : {}),
  };
}

const MESH_SETS: Sets = {
  [INBOUND_ONLY_SET]: { kind: 'set', definition: 'type ipv4_addr' },
  ingress_groups: { kind: 'set', definition: 'type devgroup' },
  /** Hosts paired with their tasks. A mesh reply between such a pair would bypass the entry host. */
  mesh_returns: { kind: 'set', definition: 'type ipv4_addr . ipv4_addr' },
  /** Local tasks whose mesh connections use one conntrack zone per entry host. */
  told_apart: { kind: 'set', definition: 'type ipv4_addr' },
  /** Address and target port of each task behind a UDP port of the mesh that is starting or stopping. */
  udp_not_serving: { kind: 'set', definition: 'type ipv4_addr . inet_service' },
  /** The addresses of the other nodes. */
  node_addresses: { kind: 'set', definition: 'type ipv4_addr' },
  mesh_ports: { kind: 'map', definition: 'type inet_proto . inet_service : verdict' },
  /** Maps the MAC address of a peer's VXLAN device to the connection mark for that entry host. */
  entry_marks: { kind: 'map', definition: 'type ether_addr : mark' },
};

/** Handles connections to a service without serving tasks. */
export const NO_TASKS_CHAIN = 'no_tasks';

/** Assigns the conntrack zone of a connection's entry host. */
export const ENTRY_ZONES_CHAIN = 'entry_zones';

export interface BaseParameters {
  readonly prefix: string;
  /** Matches our device groups: `iifgroup and groupMask == group`. */
  readonly group: string;
  readonly groupMask: string;
  /** Matches the groups of local networks' bridges. */
  readonly bridgeGroup: string;
  readonly bridgeGroupMask: string;
  readonly markMask: string;
  /** Whether strict rp_filter is in effect on each container's veth. */
  readonly isSourceChecked: boolean;
  /** Packet priority that marks a flow as eligible for the eBPF fast path. Absent without the fast path. */
  readonly fastPathPriority?: string;
  /** Underlay address of this host, once it is in a cluster. */
  readonly nodeAddress?: string;
  /** Device group of the ingress network. Absent while this host is not on it. */
  readonly ingressGroup?: string;
  /** Device groups of the bridges with `enable_icc=false`. */
  readonly isolatedGroups: readonly string[];
  readonly metadataAddresses: readonly string[];
  readonly vxlanGuard?: VxlanGuard;
}

type Chains = Readonly<Record<string, NftChain>>;

/**
 * Returns the fixed chains of a family's table. Base chains accept by default, so unrelated traffic is unaffected.
 *
 * Filter and route chains see every packet, and nat chains only the first of a connection. The former are therefore
 * few, and each of their rules starts with its most selective match.
 */
export function baseChains(family: IpFamily, base: BaseParameters): Chains {
  const { ip, icmp } = KEYWORDS[family];
  const { isOurs, isNotOurs } = groupTests(base);
  const ipv4Only = (...rules: readonly string[]): readonly string[] => (family === 4 ? rules : []);
  const vxlan = `"${base.prefix}x*"`;
  return {
    prerouting_nat: {
      hook: 'type nat hook prerouting priority dstnat; policy accept;',
      rules: [
        ...entryMarkRules(base),
        `iifname "${base.prefix}v*" dnat to ${ip} saddr . ${ip} daddr map @own_service`,
        `meta iifgroup . ${ip} daddr vmap @service_vips`,
        // A LAN neighbour must not reach ports published only on the loopback. For IPv6 the kernel enforces this.
        `${family === 4 ? 'ip daddr != 127.0.0.0/8 ' : ''}fib daddr type local jump ports`,
      ],
    },
    output_nat: {
      hook: 'type nat hook output priority -100; policy accept;',
      // The kernel never routes packets from ::1 off the loopback, so a relay serves that address.
      rules: [`${family === 6 ? 'ip6 daddr != ::1 ' : ''}fib daddr type local jump ports`],
    },
    ports: {
      rules: [
        ...ipv4Only('meta l4proto . th dport vmap @mesh_ports'),
        `dnat ${ip} to ${ip} daddr . meta l4proto . th dport map @published_on`,
        `dnat ${ip} to meta l4proto . th dport map @published`,
      ],
    },
    forward: {
      hook: 'type filter hook forward priority filter; policy accept;',
      rules: [
        // The outer packet inherits the mark and would take the mesh's return path itself.
        ...ipv4Only(`meta mark and ${base.markMask} != 0 oifname ${vxlan} meta mark set 0`),
        ...egressJumps(family),
        ...ipv4Only(...fastPathRules(base)),
        'ct state established,related accept',
        `${isOurs('iifgroup')} jump forward_ours`,
        `${isOurs('oifgroup')} jump forward_ours`,
      ],
    },
    forward_ours: {
      rules: [
        ...(base.vxlanGuard?.forward ?? []),
        // Hosts do not forward from one tunnel into another.
        `iifname ${vxlan} oifname ${vxlan} drop`,
        ...ipv4Only('meta oifgroup @ingress_groups ip saddr @subnets jump forward_ingress'),
        // Port isolation stops bridged frames. This stops packets that are routed through the gateway.
        ...base.isolatedGroups.map((group) => `meta iifgroup ${group} meta oifgroup ${group} drop`),
        'meta iifgroup . meta oifgroup @same_network accept',
        'meta iifgroup @internal drop',
        'meta oifgroup @internal drop',
        'ct status dnat accept',
        `${isOurs('iifgroup')} ${isNotOurs('oifgroup')} accept`,
        'drop',
      ],
    },
    input: {
      hook: 'type filter hook input priority filter; policy accept;',
      rules: [
        ...(base.vxlanGuard?.input ?? []),
        ...egressJumps(family),
        `ct status dnat ct original ${ip} daddr @vip_addresses meta l4proto tcp reject with tcp reset`,
        `ct status dnat ct original ${ip} daddr @vip_addresses reject`,
        `meta iifgroup @internal ct state new meta l4proto != ${icmp} drop`,
      ],
    },
    postrouting_nat: {
      hook: 'type nat hook postrouting priority srcnat; policy accept;',
      rules: sourceNatRules(family, base),
    },
    // DNAT to this host, whose input chain rejects the connection. ICMP errors for an unreachable address are
    // rate-limited.
    [NO_TASKS_CHAIN]: { rules: [`dnat to ${ip} daddr map @gateways`] },
    ...egressChains(family, base.metadataAddresses),
    ...(family === 4 ? clusterChains(base) : ipv6Chains(base)),
  };
}

function ipv6Chains({ prefix }: BaseParameters): Chains {
  return {
    prerouting_guard: {
      hook: 'type filter hook prerouting priority raw; policy accept;',
      rules: [
        // Routed links need no neighbour discovery, and a container must not send router advertisements to the host.
        `iifname "${prefix}v*" ip6 saddr fe80::/10 drop`,
        // Prevents source address spoofing. IPv6 has no rp_filter.
        `iifname "${prefix}v*" fib saddr . iif oif missing drop`,
      ],
    },
  };
}

/** Restricts a rule to packets that arrive on the ingress network. */
function onIngress({ ingressGroup }: BaseParameters, rule: string): readonly string[] {
  return ingressGroup === undefined ? [] : [`meta iifgroup ${ingressGroup} ${rule}`];
}

/**
 * Selects the packets within an overlay network for the fast path. The first packet of a flow is skipped, because it may
 * still be translated. A flow is learned only if all of the host's firewalls accept the packet.
 */
function fastPathRules({ fastPathPriority, ...base }: BaseParameters): readonly string[] {
  return fastPathPriority === undefined
    ? []
    : [
        `meta oifgroup and ${base.bridgeGroupMask} == ${base.group} meta iifgroup . meta oifgroup @same_network ` +
          'ct status and (confirmed | snat) == confirmed meta oifgroup != @ingress_groups jump fast_path',
      ];
}

/**
 * A translated connection must outlive a pause, although conntrack misses its acknowledgements. Its mark shows that it got
 * the timeouts for that (`vip-timeouts.ts`), and its expiration that they still apply. A FIN removes the flow.
 */
function fastPathChain({ fastPathPriority, markMask, prefix }: BaseParameters): Chains {
  const matches = [
    'ct status and dnat == 0',
    `ct mark and ${markMask} == ${markMask} ct expiration > 30m`,
    'tcp flags fin',
  ];
  return fastPathPriority === undefined
    ? {}
    : {
        fast_path: {
          rules: [
            // The devices of encrypted links have no programs.
            ...['iifname', 'oifname'].map(
              (side) => `${side} "${tunnelVxlanPrefix({ devicePrefix: prefix })}*" return`,
            ),
            ...matches.map((match) => `${match} meta priority set ${fastPathPriority} return`),
          ],
        },
      };
}

/** Marks each mesh connection with its entry host. */
function entryMarkRules(base: BaseParameters): readonly string[] {
  return onIngress(base, `iifname "${base.prefix}x*" ct mark set ether saddr map @entry_marks`);
}

function clusterChains(base: BaseParameters): Chains {
  const { isOurs } = groupTests(base);
  const veth = `iifname "${base.prefix}v*"`;
  const vxlan = `"${base.prefix}x*"`;
  const ingress = (rule: string): readonly string[] => onIngress(base, rule);
  return {
    prerouting_guard: {
      hook: 'type filter hook prerouting priority raw; policy accept;',
      rules: [
        // Prevents source address spoofing. Where the host allows strict rp_filter on each veth, that does the job
        // without a second route lookup.
        ...(base.isSourceChecked ? [] : [`${veth} fib saddr . iif oif missing drop`]),
        // route_localnet must not open the host's loopback to containers and other hosts.
        `ip daddr 127.0.0.0/8 ${isOurs('iifgroup')} drop`,
        ...ingress(`iifname ${vxlan} ip daddr @told_apart goto ${ENTRY_ZONES_CHAIN}`),
      ],
    },
    [ENTRY_ZONES_CHAIN]: { rules: [] },
    ...fastPathChain(base),
    prerouting_mark: {
      hook: 'type filter hook prerouting priority mangle; policy accept;',
      rules: ingress(
        `${veth} ct mark and ${base.markMask} != 0 ct direction reply meta mark set ct mark and ${base.markMask}`,
      ),
    },
    output_icmp: {
      hook: 'type filter hook output priority filter; policy accept;',
      // An ICMP error for a remote task has the gateway as its source. Every host owns that address, so the task's host would
      // drop it, and path MTU discovery would fail. NAT chains do not see ICMP errors.
      rules:
        base.nodeAddress === undefined
          ? []
          : [
              `icmp type { destination-unreachable, time-exceeded } oifname ${vxlan} ip saddr set ${base.nodeAddress}`,
            ],
    },
    // Tasks of other networks are reachable only through their published ports.
    forward_ingress: { rules: ['ct status dnat return', 'drop'] },
  };
}

function sourceNatRules(family: IpFamily, base: BaseParameters): readonly string[] {
  const { ip } = KEYWORDS[family];
  const { isOurs, isNotOurs } = groupTests(base);
  const bridge = `meta oifgroup and ${base.bridgeGroupMask} == ${base.bridgeGroup}`;
  const fromSubnets = `ct status dnat ${ip} saddr @subnets ${ip} daddr @subnets`;
  // Masquerade, because a reply to a container on the same bridge would bypass NAT.
  const neighbours = (published: string): string => `${published} ${bridge} masquerade`;
  const egress = `${ip} saddr @masqueraded ${isNotOurs('oifgroup')} masquerade`;
  const fromPublished = `${fromSubnets} ct original ${ip} daddr != @vip_addresses`;
  const toGateway = `snat to ${ip} daddr map @gateways`;
  // A container that reaches itself through a VIP must not see its own address as the source.
  const hairpin = `ct status dnat ${ip} saddr . ${ip} daddr @hairpin ${toGateway}`;
  if (family === 6) {
    return [hairpin, neighbours(fromPublished), `${fromPublished} ${toGateway}`, egress];
  }
  const toNode = base.nodeAddress === undefined ? 'masquerade' : `snat to ${base.nodeAddress}`;
  return [
    hairpin,
    neighbours(fromPublished),
    `${fromPublished} ${toNode}`,
    // The task's host would deliver the reply locally. This is the only case in which the client address is not
    // preserved.
    `ct status dnat ip saddr . ip daddr @mesh_returns ${toNode}`,
    `ip saddr 127.0.0.0/8 ${bridge} masquerade`,
    `ip saddr 127.0.0.0/8 ${isOurs('oifgroup')} ${toNode}`,
    // Another node may have this host's other addresses too: the gateway, or a private address behind NAT.
    `oifname "${base.prefix}x*" meta oifgroup @ingress_groups fib saddr type local ${toNode}`,
    // A late reply of a stopping task starts a new flow. If that flow kept its source port, it could match the published
    // port, and the client's next datagrams would go back to this task as replies.
    `ip saddr . udp sport @udp_not_serving ${egress} to :49152-65535 random`,
    egress,
  ];
}

interface GroupTests {
  readonly isOurs: (field: string) => string;
  readonly isNotOurs: (field: string) => string;
}

function groupTests({ group, groupMask }: BaseParameters): GroupTests {
  return {
    isOurs: (field) => `meta ${field} and ${groupMask} == ${group}`,
    isNotOurs: (field) => `meta ${field} and ${groupMask} != ${group}`,
  };
}

export function hex(value: number): string {
  return `0x${value.toString(16)}`;
}
