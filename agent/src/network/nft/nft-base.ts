import type { IpFamily } from '@skep/kernel';

import type { NftChain, NftSet } from './render-nft.ts';

/** What nft calls the same thing in the table of each family. */
const WORDS = {
  4: { ip: 'ip', type: 'ipv4_addr', icmp: 'icmp' },
  6: { ip: 'ip6', type: 'ipv6_addr', icmp: 'ipv6-icmp' },
} as const;

type Sets = Readonly<Record<string, Omit<NftSet, 'elements'>>>;

/** Sets and maps of a family's table; their elements are planned. Cluster networks and the mesh have no IPv6. */
export function baseSets(family: IpFamily, hasNumberedMaps: boolean): Sets {
  const { type } = WORDS[family];
  return {
    /** Pairs of device groups (in, out) that may talk: both of one network. */
    same_network: { kind: 'set', definition: 'type devgroup . devgroup' },
    internal: { kind: 'set', definition: 'type devgroup' },
    /** Containers' subnets, all and those with a way out. */
    subnets: { kind: 'set', definition: `type ${type}; flags interval` },
    masqueraded: { kind: 'set', definition: `type ${type}; flags interval` },
    published: { kind: 'map', definition: `type inet_proto . inet_service : ${type} . inet_service` },
    published_on: {
      kind: 'map',
      definition: `type ${type} . inet_proto . inet_service : ${type} . inet_service`,
    },
    ...(family === 4 ? CLUSTER_SETS : {}),
    ...(family === 4 && hasNumberedMaps ? NUMBERED_MAPS : {}),
  };
}

const CLUSTER_SETS: Sets = {
  ingress_groups: { kind: 'set', definition: 'type devgroup' },
  gateways: { kind: 'map', definition: 'type ipv4_addr : ipv4_addr; flags interval' },
  /** Local containers with themselves: connections that come back to their origin. */
  hairpin: { kind: 'set', definition: 'type ipv4_addr . ipv4_addr' },
  /** Hosts with the tasks that run on them: a mesh connection of such a pair would come home by another host. */
  mesh_returns: { kind: 'set', definition: 'type ipv4_addr . ipv4_addr' },
  /** Tasks of this host for which one client's port counts once for each entry host. */
  told_apart: { kind: 'set', definition: 'type ipv4_addr' },
  /** Address and target port of each task behind a UDP port of the mesh that is starting or stopping. */
  udp_not_serving: { kind: 'set', definition: 'type ipv4_addr . inet_service' },
  vip_addresses: { kind: 'set', definition: 'type ipv4_addr' },
  service_vips: { kind: 'map', definition: 'type devgroup . ipv4_addr : verdict' },
  /** A starting task and the virtual address of its service, to the task itself. */
  own_service: { kind: 'map', definition: 'type ipv4_addr . ipv4_addr : ipv4_addr' },
  mesh_ports: { kind: 'map', definition: 'type inet_proto . inet_service : verdict' },
  /** Hardware address of another host's VXLAN device to the mark of connections that come in by it. */
  entry_marks: { kind: 'map', definition: 'type ether_addr : mark' },
};

const NUMBERED_MAPS: Sets = {
  /** A service's address and the number of one of its tasks to the address of that. */
  service_targets: { kind: 'map', definition: 'typeof ip daddr . numgen random mod 2 : ip daddr' },
};

/** Where connections to a service go that has no task in service. */
export const NO_TASKS_CHAIN = 'no_tasks';

/** Chain that tells connections apart by the host that they came in by. */
export const ENTRY_ZONES_CHAIN = 'entry_zones';

export interface BaseParameters {
  readonly prefix: string;
  /** Device groups of ours: `iifgroup and groupMask == group`. */
  readonly group: string;
  readonly groupMask: string;
  /** Those of them that are bridges of local networks. */
  readonly bridgeGroup: string;
  readonly bridgeGroupMask: string;
  readonly markMask: string;
  /** Whether the kernel's own strict reverse path filter works on each container's veth. */
  readonly isSourceChecked: boolean;
  /** Priority for packets whose flow may take the shortcut; absent where the kernel has none. */
  readonly shortcutPriority?: string;
  /** Underlay address of this host, once it is in a cluster. */
  readonly nodeAddress?: string;
  /** Device group of the ingress network, by which the mesh comes; absent while this host is not on it. */
  readonly ingressGroup?: string;
  /** Device groups of the bridges with `enable_icc=false`. */
  readonly isolatedGroups: readonly string[];
}

type Chains = Readonly<Record<string, NftChain>>;

/**
 * The fixed chains of a family's table. Each base chain accepts by default: what is not ours is not our business.
 *
 * Chains of the types filter and route see every packet, those of type nat the first one of a connection alone. So the
 * former are few, and each of their rules begins with the comparison that lets most packets go.
 */
export function baseChains(family: IpFamily, base: BaseParameters): Chains {
  const { ip, icmp } = WORDS[family];
  const { isOurs, isNotOurs } = groupTests(base);
  const cluster = (...rules: readonly string[]): readonly string[] => (family === 4 ? rules : []);
  const vxlan = `"${base.prefix}x*"`;
  return {
    prerouting_nat: {
      hook: 'type nat hook prerouting priority dstnat; policy accept;',
      rules: [
        ...cluster(
          ...entryMarkRules(base),
          `iifname "${base.prefix}v*" dnat to ip saddr . ip daddr map @own_service`,
          'meta iifgroup . ip daddr vmap @service_vips',
        ),
        // A neighbour on the wire must not reach what is published on the loopback alone. Of IPv6 the kernel sees to it.
        `${family === 4 ? 'ip daddr != 127.0.0.0/8 ' : ''}fib daddr type local jump ports`,
      ],
    },
    output_nat: {
      hook: 'type nat hook output priority -100; policy accept;',
      // The kernel lets no packet of ::1 leave the loopback, nor its reply come back: a relay serves that address.
      rules: [`${family === 6 ? 'ip6 daddr != ::1 ' : ''}fib daddr type local jump ports`],
    },
    ports: {
      rules: [
        ...cluster('meta l4proto . th dport vmap @mesh_ports'),
        `dnat ${ip} to ${ip} daddr . meta l4proto . th dport map @published_on`,
        `dnat ${ip} to meta l4proto . th dport map @published`,
      ],
    },
    forward: {
      hook: 'type filter hook forward priority filter; policy accept;',
      rules: [
        // The outer packet inherits the mark and would take the mesh's return path itself.
        ...cluster(`meta mark and ${base.markMask} != 0 oifname ${vxlan} meta mark set 0`),
        ...cluster(...shortcutRules(base)),
        'ct state established,related accept',
        `${isOurs('iifgroup')} jump forward_ours`,
        `${isOurs('oifgroup')} jump forward_ours`,
      ],
    },
    forward_ours: {
      rules: [
        ...cluster(
          // No host is a transit host: a packet that came in by a tunnel ends here.
          `iifname ${vxlan} oifname ${vxlan} drop`,
          'meta oifgroup @ingress_groups ip saddr @subnets jump forward_ingress',
        ),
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
        ...cluster(
          'ct status dnat ct original ip daddr @vip_addresses meta l4proto tcp reject with tcp reset',
          'ct status dnat ct original ip daddr @vip_addresses reject',
        ),
        `meta iifgroup @internal ct state new meta l4proto != ${icmp} drop`,
      ],
    },
    postrouting_nat: {
      hook: 'type nat hook postrouting priority srcnat; policy accept;',
      rules: sourceNatRules(family, base),
    },
    ...(family === 4 ? clusterChains(base) : {}),
  };
}

/** A rule for what comes in by devices of the ingress network. */
function onIngress({ ingressGroup }: BaseParameters, rule: string): readonly string[] {
  return ingressGroup === undefined ? [] : [`meta iifgroup ${ingressGroup} ${rule}`];
}

/**
 * Packets within a cluster network whose addresses are not translated, from the second of a flow on: whether the first one
 * will be is not known yet. Only when all firewalls of the host let such a packet pass is its flow learned.
 */
function shortcutRules({ shortcutPriority, ...base }: BaseParameters): readonly string[] {
  return shortcutPriority === undefined
    ? []
    : [
        `meta oifgroup and ${base.bridgeGroupMask} == ${base.group} meta iifgroup . meta oifgroup @same_network ` +
          'ct status and (confirmed | snat | dnat) == confirmed meta oifgroup != @ingress_groups ' +
          `meta priority set ${shortcutPriority}`,
      ];
}

/** Connections of the mesh remember the host that they came in by. */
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
        // A container may only use the address that is routed to it. Where the host lets it, each veth's own
        // rp_filter sees to that without a second look at the routes.
        ...(base.isSourceChecked ? [] : [`${veth} fib saddr . iif oif missing drop`]),
        // route_localnet must not open the host's loopback to containers and other hosts.
        `ip daddr 127.0.0.0/8 ${isOurs('iifgroup')} drop`,
        ...ingress(`iifname ${vxlan} ip daddr @told_apart goto ${ENTRY_ZONES_CHAIN}`),
      ],
    },
    [ENTRY_ZONES_CHAIN]: { rules: [] },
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
    // To this host, which refuses them below: an address that nothing answers for is only refused now and then.
    [NO_TASKS_CHAIN]: { rules: ['dnat to ip daddr map @gateways'] },
    // Tasks of other networks are reached by their published ports alone.
    forward_ingress: { rules: ['ct status dnat return', 'drop'] },
  };
}

function sourceNatRules(family: IpFamily, base: BaseParameters): readonly string[] {
  const { ip } = WORDS[family];
  const { isOurs, isNotOurs } = groupTests(base);
  const bridge = `meta oifgroup and ${base.bridgeGroupMask} == ${base.bridgeGroup}`;
  const fromSubnets = `ct status dnat ${ip} saddr @subnets ${ip} daddr @subnets`;
  // Replies to a neighbour would not pass this host: it speaks in the host's name.
  const neighbours = (published: string): string => `${published} ${bridge} masquerade`;
  const wayOut = `${ip} saddr @masqueraded ${isNotOurs('oifgroup')} masquerade`;
  if (family === 6) {
    return [neighbours(fromSubnets), wayOut];
  }
  const fromPublished = `${fromSubnets} ct original ip daddr != @vip_addresses`;
  const toNode = base.nodeAddress === undefined ? 'masquerade' : `snat to ${base.nodeAddress}`;
  return [
    // A container that reaches itself through a service's address must not see its own as the source.
    'ct status dnat ip saddr . ip daddr @hairpin snat to ip daddr map @gateways',
    neighbours(fromPublished),
    `${fromPublished} ${toNode}`,
    // The task's host would take the reply for its own; here alone the client's address is not kept.
    `ct status dnat ip saddr . ip daddr @mesh_returns ${toNode}`,
    `ip saddr 127.0.0.0/8 ${bridge} masquerade`,
    `ip saddr 127.0.0.0/8 ${isOurs('oifgroup')} ${toNode}`,
    // A late reply of a stopping task starts a new flow. If that flow kept its source port, it could match the published
    // port, and the client's next datagrams would go back to this task as replies.
    `ip saddr . udp sport @udp_not_serving ${wayOut} to :49152-65535 random`,
    wayOut,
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
