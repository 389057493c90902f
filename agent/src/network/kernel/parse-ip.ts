import { SwarmError, defined } from '@skep/kernel';
import { z } from 'zod';

import { BRIDGE_GROUP_MASK, BRIDGE_LINK_LOCAL, NODE_INDEX_MAX, bridgeGroup } from '../state/naming.ts';
import type { Naming } from '../state/naming.ts';
import { isFloatingLabel } from './floating-label.ts';
import { MAIN_TABLE } from './kernel-object.ts';
import type { KernelObject, PolicyRule, Route, VethLink, VxlanLink } from './kernel-object.ts';

/** The output of `ip -j` and `bridge -j` for one observation, each a JSON array. */
export interface IpListings {
  /** `ip -d -j address show` */
  readonly addresses: string;
  /** `ip -d -j route show table all` */
  readonly routes: string;
  /** `ip -d -j rule show` */
  readonly rules: string;
  /** `ip -6 -d -j rule show` */
  readonly rules6?: string;
  /** `ip -j neigh show nud permanent` */
  readonly neighbours: string;
  /** `bridge -j fdb show` */
  readonly fdb: string;
}

const LinkEntry = z.looseObject({
  ifname: z.string().default(''),
  address: z.string().optional(),
  mtu: z.int().default(0),
  group: z.string().default('default'),
  flags: z.array(z.string()).default([]),
  master: z.string().optional(),
  link_netnsid: z.int().optional(),
  linkinfo: z
    .looseObject({
      info_kind: z.string().optional(),
      info_slave_data: z
        .looseObject({ hairpin: z.boolean().optional(), isolated: z.boolean().optional() })
        .optional(),
      info_data: z
        .looseObject({ id: z.int().optional(), local: z.string().optional(), port: z.int().optional() })
        .optional(),
    })
    .optional(),
  addr_info: z
    .array(
      z
        .looseObject({
          family: z.string().optional(),
          local: z.string(),
          prefixlen: z.int(),
          label: z.string(),
        })
        .partial(),
    )
    .default([]),
});
type LinkEntry = z.infer<typeof LinkEntry>;

const RouteEntry = z.looseObject({
  type: z.string().default('unicast'),
  dst: z.string(),
  gateway: z.string().optional(),
  dev: z.string().optional(),
  table: z.string().default('main'),
  metric: z.int().optional(),
  protocol: z.string().optional(),
});

const RuleEntry = z.looseObject({
  priority: z.int(),
  fwmark: z.string().optional(),
  fwmask: z.string().optional(),
  table: z.string().optional(),
  goto: z.int().optional(),
  protocol: z.string().optional(),
});

const NeighbourEntry = z.looseObject({ dst: z.string(), dev: z.string(), lladdr: z.string().optional() });
const FdbListing = z.looseObject({
  mac: z.string(),
  ifname: z.string().optional(),
  dst: z.string().optional(),
  flags: z.array(z.string()).default([]),
});

/** Parses the objects that are ours by name, group, table or priority. */
export function parseListings(naming: Naming, listings: IpListings): KernelObject[] {
  const links = parseArray(LinkEntry, listings.addresses, 'ip address').filter((link) =>
    isOurLink(naming, link),
  );
  const devices = new Set(links.map((link) => link.ifname));
  return [
    ...links.flatMap((link) => linkObjects(naming, link)),
    ...parseArray(RouteEntry, listings.routes, 'ip route').flatMap((route) => routeObject(naming, route)),
    ...parseArray(RuleEntry, listings.rules, 'ip rule').flatMap((rule) => ruleObject(naming, rule)),
    ...parseArray(RuleEntry, listings.rules6 ?? '', 'ip -6 rule')
      .flatMap((rule) => ruleObject(naming, rule))
      .map((rule): KernelObject => ({ ...rule, isIpv6: true })),
    ...parseArray(NeighbourEntry, listings.neighbours, 'ip neigh').flatMap((entry): KernelObject[] =>
      devices.has(entry.dev) && entry.lladdr !== undefined
        ? [{ kind: 'neighbour', device: entry.dev, address: entry.dst, macAddress: entry.lladdr }]
        : [],
    ),
    ...parseArray(FdbListing, listings.fdb, 'bridge fdb').flatMap((entry): KernelObject[] =>
      entry.ifname !== undefined && devices.has(entry.ifname) && entry.dst !== undefined
        ? [{ kind: 'fdb', device: entry.ifname, macAddress: entry.mac, destination: entry.dst }]
        : [],
    ),
  ];
}

/** Returns the subnets of the host's own interfaces, which the pools of local networks must avoid. */
export function parseForeignSubnets(naming: Naming, addresses: string): string[] {
  return parseArray(LinkEntry, addresses, 'ip address')
    .filter((link) => !isOurLink(naming, link))
    .flatMap((link) => link.addr_info.filter(({ local = '' }) => local !== '::1' && !isLinkLocal(local)))
    .flatMap((info) =>
      info.local === undefined || info.prefixlen === undefined
        ? []
        : [`${info.local}/${String(info.prefixlen)}`],
    );
}

/** Limit on the networks reported to the managers, so that a large routing table is not sent. */
const HOST_NETWORKS_MAX = 64;
const PRIVATE_IPV4 = /^(?:10|172\.(?:1[6-9]|2\d|3[01])|192\.168)\./;

/**
 * Returns the networks of the host's interfaces and static routes, except container, loopback and link-local ones.
 * `servers` are its gateways and resolvers. The private ones are included, because no route may show them.
 */
export function parseHostNetworks(
  naming: Naming,
  listings: IpListings,
  servers: readonly string[] = [],
): string[] {
  const links = parseArray(LinkEntry, listings.addresses, 'ip address');
  const ours = new Set(links.filter((link) => isOurLink(naming, link)).map(({ ifname }) => ifname));
  const networks = parseArray(RouteEntry, listings.routes, 'ip route')
    .filter(({ type, dev }) => type === 'unicast' && !ours.has(dev ?? ''))
    // A VPN such as Tailscale has its subnet routes in its own table.
    .filter(({ table, dst }) => table === 'main' || (PRIVATE_IPV4.test(dst) && dst.includes('/')))
    .map(({ dst }) => withPrefixLength(dst))
    .filter((dst) => !/^(?:default|127\.|169\.254\.|::1\/)/.test(dst) && !isLinkLocal(dst));
  // IPv4 comes first, so that IPv6 routes cannot displace it.
  const rank = (dst: string): number => Number(dst.includes(':'));
  return [
    ...new Set([
      ...servers.filter((one) => PRIVATE_IPV4.test(one)).map(withPrefixLength),
      ...networks.sort(),
    ]),
  ]
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, HOST_NETWORKS_MAX);
}

export function parseGateways(routes: string): string[] {
  return parseArray(RouteEntry, routes, 'ip route').flatMap(({ dst, table, gateway }) =>
    dst === 'default' && table === 'main' && gateway !== undefined ? [gateway] : [],
  );
}

/** Returns the devices of the host's default routes. */
export function parseUplinks(routes: string): string[] {
  return parseArray(RouteEntry, routes, 'ip route').flatMap(({ dst, table, dev }) =>
    dst === 'default' && table === 'main' && dev !== undefined ? [dev] : [],
  );
}

/** The largest MTU of a bridge. */
const MTU_MAX = 65_535;

/** MTU of the device that has `address`; undefined for the loopback. */
export function parseUnderlayMtu(addresses: string, address: string): number | undefined {
  const link = parseArray(LinkEntry, addresses, 'ip address').find((one) =>
    one.addr_info.some((info) => info.local === address),
  );
  // No traffic leaves the host through the loopback, and its MTU is too large for a bridge.
  return link === undefined || link.flags.includes('LOOPBACK') ? undefined : Math.min(link.mtu, MTU_MAX);
}

/** MTU of the device of the IPv4 default route. */
export function parseDefaultRouteMtu({
  addresses,
  routes,
}: Pick<IpListings, 'addresses' | 'routes'>): number | undefined {
  // IPv4 routes are listed first, by metric.
  const route = parseArray(RouteEntry, routes, 'ip route').find(
    ({ dst, table }) => dst === 'default' && table === 'main',
  );
  return parseArray(LinkEntry, addresses, 'ip address').find(({ ifname }) => ifname === route?.dev)?.mtu;
}

/** Returns the host's IPv4 addresses, except those of the loopback network and of container networks. */
export function parseHostAddresses(naming: Naming, addresses: string): string[] {
  return parseArray(LinkEntry, addresses, 'ip address')
    .filter((link) => !isOurLink(naming, link) && !/^(?:docker|br-[0-9a-f]{12}$)/.test(link.ifname))
    .flatMap((link) => ipv4Of(link).filter(({ label }) => !isFloatingLabel(label)))
    .flatMap(({ local }) => local ?? [])
    .filter((address) => !/^(?:127|169\.254)\./.test(address));
}

/** The IPv6 addresses at which other hosts can reach this one. */
export function parseHostIpv6Addresses(naming: Naming, addresses: string): string[] {
  return parseArray(LinkEntry, addresses, 'ip address')
    .filter((link) => !isOurLink(naming, link))
    .flatMap((link) => link.addr_info.flatMap(({ local = '' }) => (local.includes(':') ? [local] : [])))
    .filter((address) => address !== '::1' && !isLinkLocal(address));
}

/** Names of all devices that are not bridges. */
export function parseNonBridges(addresses: string): string[] {
  return parseArray(LinkEntry, addresses, 'ip address')
    .filter(({ linkinfo }) => linkinfo?.info_kind !== 'bridge')
    .map(({ ifname }) => ifname);
}

/** Names of all devices but ours and the loopback. */
export function parseForeignDevices(naming: Naming, addresses: string): string[] {
  return parseArray(LinkEntry, addresses, 'ip address')
    .filter((link) => !isOurLink(naming, link) && !link.flags.includes('LOOPBACK') && link.ifname !== '')
    .map((link) => link.ifname);
}

/** VXLAN and veth devices are recognized by name. Bridges can have user-defined names and are recognized by group. */
function isOurLink(naming: Naming, link: LinkEntry): boolean {
  const kind = link.linkinfo?.info_kind;
  const { devicePrefix } = naming;
  switch (kind) {
    case 'vxlan':
      return new RegExp(`^${devicePrefix}xw?[0-9a-f]{1,6}$`).test(link.ifname);
    case 'veth':
      return new RegExp(`^${devicePrefix}[vp][0-9a-f]{12}$`).test(link.ifname);
    case 'bridge':
      return inMask(groupOf(link), BRIDGE_GROUP_MASK) === bridgeGroup(naming, 0) && groupOf(link) !== 0;
    case undefined:
    default:
      return false;
  }
}

function linkObjects(naming: Naming, link: LinkEntry): KernelObject[] {
  const base = { name: link.ifname, group: groupOf(link), isUp: link.flags.includes('UP') } as const;
  const macAddress = link.address ?? '';
  const addresses = [...ipv4Of(link), ...ipv6Of(link)].flatMap((info): KernelObject[] =>
    info.local === undefined || info.prefixlen === undefined
      ? []
      : [{ kind: 'address', device: link.ifname, address: `${info.local}/${String(info.prefixlen)}` }],
  );
  switch (link.linkinfo?.info_kind) {
    case 'vxlan':
      return [
        { kind: 'link', type: 'vxlan', ...base, ...tunnelOf(naming, link), macAddress, mtu: link.mtu },
        ...addresses,
      ];
    case 'bridge':
      return [{ kind: 'link', type: 'bridge', ...base, macAddress, mtu: link.mtu }, ...addresses];
    case 'veth':
      return [{ kind: 'link', type: 'veth', ...base, ...portOf(link) }, ...addresses];
    case undefined:
    default:
      return [];
  }
}

function tunnelOf(
  naming: Naming,
  link: LinkEntry,
): Pick<VxlanLink, 'vni' | 'local' | 'port' | 'underlayNetns'> {
  const data = link.linkinfo?.info_data;
  const underlay = link.link_netnsid === undefined ? {} : { underlayNetns: naming.tunnelNetns };
  return { vni: data?.id ?? 0, local: data?.local ?? '', port: data?.port ?? 0, ...underlay };
}

function portOf(link: LinkEntry): Pick<VethLink, 'master' | 'isHairpin' | 'isIsolated'> {
  const { hairpin = false, isolated = false } = link.linkinfo?.info_slave_data ?? {};
  return link.master === undefined
    ? {}
    : { master: link.master, isHairpin: hairpin, ...(isolated ? { isIsolated: true } : {}) };
}

/** Returns the IPv6 addresses of a bridge or VXLAN device, without the link-local ones that the kernel assigns. */
function ipv6Of(link: LinkEntry): LinkEntry['addr_info'] {
  return link.linkinfo?.info_kind !== 'veth'
    ? link.addr_info.filter(
        ({ family, local = '', prefixlen = 0 }) =>
          family === 'inet6' &&
          (!isLinkLocal(local) || `${local}/${String(prefixlen)}` === BRIDGE_LINK_LOCAL),
      )
    : [];
}

function isLinkLocal(address: string): boolean {
  return /^fe[89ab]/.test(address);
}

function ipv4Of(link: LinkEntry): LinkEntry['addr_info'] {
  return link.addr_info.filter((info) => info.family === 'inet');
}

function routeObject(naming: Naming, route: z.infer<typeof RouteEntry>): KernelObject[] {
  const type = route.type === 'unreachable' || route.type === 'blackhole' ? route.type : 'unicast';
  const isInMain = route.table === 'main';
  const table = isInMain ? MAIN_TABLE : Number(route.table);
  const isOurs = isInMain
    ? type === 'blackhole' && route.metric === naming.routeTable
    : table >= naming.routeTable && table <= naming.routeTable + NODE_INDEX_MAX;
  if (!isOurs || isLinkLocal(route.dst)) {
    return [];
  }
  return [
    defined<Route>({
      kind: 'route',
      table,
      destination: route.dst === 'default' ? '0.0.0.0/0' : withPrefixLength(route.dst),
      type,
      metric: isInMain ? route.metric : undefined,
      device: type === 'unicast' ? route.dev : undefined,
      via: route.gateway,
      ...protocolField(route.protocol),
    }),
  ];
}

/** `ip route` omits the prefix length of a host route. */
function withPrefixLength(destination: string): string {
  return destination.includes('/')
    ? destination
    : `${destination}/${destination.includes(':') ? '128' : '32'}`;
}

function ruleObject(naming: Naming, rule: z.infer<typeof RuleEntry>): PolicyRule[] {
  if (!(rule.priority >= naming.routeTable && rule.priority <= naming.routeTable + NODE_INDEX_MAX + 1)) {
    return [];
  }
  const action =
    rule.goto === undefined
      ? ({ type: 'lookup', table: Number(rule.table ?? 0) } as const)
      : ({ type: 'goto', priority: rule.goto } as const);
  return [
    defined({
      kind: 'rule',
      priority: rule.priority,
      mark:
        rule.fwmark === undefined
          ? undefined
          : { value: Number(rule.fwmark), mask: Number(rule.fwmask ?? 0xffffffff) },
      action,
      ...protocolField(rule.protocol),
    }),
  ];
}

function protocolField(protocol: string | undefined): { readonly protocol?: string } {
  return protocol === undefined || protocol === 'kernel' ? {} : { protocol };
}

function groupOf(link: LinkEntry): number {
  return link.group === 'default' ? 0 : Number(link.group);
}

/** `value & mask` without JavaScript's signed 32-bit results. */
function inMask(value: number, mask: number): number {
  return (value & mask) >>> 0;
}

function parseArray<S extends z.ZodType>(schema: S, text: string, what: string): z.infer<S>[] {
  let json: unknown;
  try {
    json = text.trim() === '' ? [] : JSON.parse(text);
  } catch (error) {
    throw new SwarmError('internal', `the output of ${what} is not valid JSON`, { cause: error });
  }
  // iproute2 prints an empty object for entries that a filter excludes.
  const entries = (Array.isArray(json) ? json : []).filter(
    (entry: unknown) => typeof entry === 'object' && entry !== null && Object.keys(entry).length > 0,
  );
  const parsed = z.array(schema).safeParse(entries);
  if (!parsed.success) {
    throw new SwarmError(
      'internal',
      `the output of ${what} has an unexpected format: ${parsed.error.message}`,
    );
  }
  return parsed.data;
}
