import { BRIDGE_GROUP_MASK, bridgeGroup, type Naming } from '../state/naming.ts';
import {
  DENY_RULES,
  DIRECTIONS,
  FAMILIES,
  REPLY,
  REQUEST,
  deniedSet,
  denyChain,
  type Direction,
} from './policy-terms.ts';
import type { NftChain, NftSet } from './render-nft.ts';

const ADDRESS_TYPES = { ip: 'ipv4_addr', ip6: 'ipv6_addr' } as const;

/** An element outlasts the longest interval between two usage reports. While a set is full, other connections are denied uncounted. */
const DENIED_OPTIONS = 'size 4096; flags dynamic,timeout; timeout 3m';

/** Returns the sets and maps of the policy table. */
export function policySets(): [name: string, set: Omit<NftSet, 'elements'>][] {
  const set = (
    name: string,
    definition: string,
    kind: NftSet['kind'] = 'set',
  ): ReturnType<typeof policySets>[0] => [name, { kind, definition }];
  return [
    ...FAMILIES.flatMap((family) => {
      const type = ADDRESS_TYPES[family];
      return [
        set(`nodes_${family}`, `type ${type}`),
        set(`overlays_${family}`, `type ${type}; flags interval`),
        set(`gateways_${family}`, `type ${type}`),
        ...DENY_RULES.map((rule) =>
          set(
            deniedSet(rule, family),
            `type ${type} . ${type} . inet_proto . inet_service; ${DENIED_OPTIONS}`,
          ),
        ),
      ];
    }),
    ...DIRECTIONS.flatMap(({ name }) => [
      set(`${name}_clients`, 'type ifname : verdict', 'map'),
      set(`${name}_bridge_clients`, 'type ipv4_addr : verdict', 'map'),
      set(`${name}_servers`, 'type ifname : verdict', 'map'),
    ]),
  ];
}

export function onBridge(naming: Naming, { side }: Direction): string {
  return `meta ${side}group and ${String(BRIDGE_GROUP_MASK)} == ${String(bridgeGroup(naming, 0))}`;
}

/**
 * Returns the fixed chains of the policy table. They see every packet of the slow path, not only the first of a
 * connection. A client's node checks the destination as the client wrote it: before destination NAT, and for replies
 * after it. A server's node checks the client.
 */
export function policyChains(naming: Naming, otherClients: string): [name: string, chain: NftChain][] {
  const hook = (where: string): string => `type filter hook ${where}; policy accept;`;
  const fromContainers = (direction: Direction): string[] =>
    [`${direction.side}name "${naming.devicePrefix}v*"`, onBridge(naming, direction)].map(
      (match) => `${match} goto ${direction.name}_container`,
    );
  const containerRules = (direction: Direction): string[] => {
    const { name, client, server, side } = direction;
    return [
      ...FAMILIES.map((ip) => `${ip} ${server} @overlays_${ip} ${ip} ${server} != @gateways_${ip} accept`),
      `${side}name vmap @${name}_clients`,
      `${onBridge(naming, direction)} ip ${client} vmap @${name}_bridge_clients`,
      `goto ${name}_${otherClients}`,
    ];
  };
  const prerouting = ['ct state related accept', 'ct direction reply accept', ...fromContainers(REQUEST)];
  const postrouting = ['ct state related accept', 'ct direction reply goto replies'];
  const forward = [
    'ct state related accept',
    `${onBridge(naming, REQUEST)} ${onBridge(naming, REPLY)} goto between_bridges`,
    'ct direction reply iifname vmap @reply_servers',
    'ct direction reply accept',
    'oifname vmap @request_servers',
  ];
  return [
    ['prerouting', { hook: hook('prerouting priority -110'), rules: prerouting }],
    ['postrouting', { hook: hook('postrouting priority 110'), rules: postrouting }],
    ['forward', { hook: hook('forward priority -5'), rules: forward }],
    ['replies', { rules: fromContainers(REPLY) }],
    ...DIRECTIONS.map((each): [string, NftChain] => [
      `${each.name}_container`,
      { rules: containerRules(each) },
    ]),
    ...DENY_RULES.map((rule): [string, NftChain] => {
      const count = FAMILIES.map(
        (ip) =>
          `meta l4proto { tcp, udp, sctp } update @${deniedSet(rule, ip)} { ${ip} saddr . ${ip} daddr . meta l4proto . th dport counter }`,
      );
      // A late packet of an allowed connection can be invalid, and must not reset that connection.
      const reject = ['meta l4proto tcp reject with tcp reset', 'reject with icmpx type admin-prohibited'];
      return [denyChain(rule), { rules: ['ct state invalid drop', ...count, ...reject] }];
    }),
  ];
}
