/** rtnetlink(7) messages for the operations of a reconcile pass. */
import { ERRNO } from '@skep/io/libc/errno';
import { requireIp, requirePrefix } from '@skep/kernel';

import { deviceOf, keyOf } from './kernel-object.ts';
import type { DeviceAddress, FdbEntry, KernelObject, Neighbour, PolicyRule, Route } from './kernel-object.ts';
import {
  addAddress,
  addLink,
  attribute,
  bringLinkUp,
  changeLink,
  disableAddressGeneration,
  enableHairpin,
  ip,
  macBytes,
  removeLink,
  uint32,
  uint8,
  type NetlinkRequest,
} from './netlink.ts';
import type { KernelOp } from './reconcile.ts';

/** The message that removes an object has the next number. */
const RTM_NEW = { address: 20, route: 24, neighbour: 28, fdb: 28, rule: 32 } as const;
const NLM_F = { replace: 0x100, exclusive: 0x200, create: 0x400 } as const;
const RTA = { destination: 1, device: 4, gateway: 5, metric: 6, table: 15 } as const;
const NDA = { destination: 1, macAddress: 2 } as const;
const NUD = { noArp: 0x40, permanent: 0x80 } as const;
const NTF_SELF = 2;
const FRA = { goto: 4, priority: 6, mark: 10, table: 15, mask: 16, protocol: 21 } as const;
const FR_ACT = { any: 0, lookup: 1, goto: 2 } as const;
const AF_BRIDGE = 7;
const AF = { 4: 2, 6: 10 } as const;
const RTPROT_KERNEL = 2;
const RTN = { any: 0, unicast: 1, blackhole: 6, unreachable: 7 } as const;
const SCOPE = { universe: 0, link: 253, any: 255 } as const;
const RTNH_F_ONLINK = 4;

type IndexOf = (device: string) => number | undefined;
type Link = Extract<KernelObject, { kind: 'link' }>;

/**
 * Returns the requests for an operation, or undefined if a device that it needs does not exist. They are idempotent wherever
 * the kernel allows it. A VXLAN device must be created first, with `addVxlan`.
 */
export function opRequests({ type, object }: KernelOp, indexOf: IndexOf): NetlinkRequest[] | undefined {
  if (object.kind === 'sysctl' || object.kind === 'shortcut') {
    return [];
  }
  if (object.kind === 'link') {
    return type === 'remove' ? [removeLink(object.name)] : linkRequests(object, type === 'add', indexOf);
  }
  const what = `${type} ${keyOf(object)}`;
  const removal = (body: Buffer): NetlinkRequest => ({
    type: RTM_NEW[object.kind] + 1,
    flags: 0,
    body,
    what,
  });
  if (object.kind === 'rule') {
    const flags = NLM_F.create | NLM_F.exclusive;
    return [
      ...(type === 'add' ? [] : [removal(ruleHeader(object, FR_ACT.any))]),
      ...(type === 'remove' ? [] : [{ type: RTM_NEW.rule, flags, body: ruleBody(object), what }]),
    ];
  }
  if (object.kind === 'route' && type === 'remove') {
    // Matches any protocol and next hop.
    const kind = object.type === 'unicast' ? RTN.any : RTN[object.type];
    return [removal(routeHeader(object, { protocol: 0, scope: SCOPE.any, type: kind, flags: 0 }))];
  }
  const device = deviceOf(object);
  const deviceIndex = device === undefined ? 0 : indexOf(device);
  if (deviceIndex === undefined) {
    return undefined;
  }
  const body = bodyOf(object, deviceIndex, type === 'remove');
  return [
    type === 'remove'
      ? removal(body)
      : { type: RTM_NEW[object.kind], flags: NLM_F.create | NLM_F.replace, body, what },
  ];
}

function linkRequests(link: Link, isNew: boolean, indexOf: IndexOf): NetlinkRequest[] | undefined {
  const { name } = link;
  // No link-local address, and thus no neighbour discovery traffic. A device without IPv6 has no such setting.
  const up = [{ ...disableAddressGeneration(name), ignoredErrno: ERRNO.EAFNOSUPPORT }, bringLinkUp(name)];
  if (link.type !== 'veth' || link.master === undefined) {
    return [...(isNew && link.type === 'bridge' ? [addLink(name, 'bridge')] : []), changeLink(link), ...up];
  }
  const masterIndex = indexOf(link.master);
  return masterIndex === undefined
    ? undefined
    : [changeLink({ ...link, masterIndex }), enableHairpin(name, link.isIsolated), ...up];
}

function bodyOf(
  object: DeviceAddress | Neighbour | FdbEntry | Route,
  deviceIndex: number,
  isRemoval: boolean,
): Buffer {
  if (object.kind === 'route') {
    return routeBody(object, deviceIndex);
  }
  if (object.kind === 'address') {
    const [address = '', length] = object.address.split('/');
    return addAddress({ deviceIndex, address: requireIp(address), prefixLength: Number(length) }).body;
  }
  const isFdb = object.kind === 'fdb';
  const destination = requireIp(isFdb ? object.destination : object.address);
  // struct ndmsg
  const header = Buffer.alloc(12);
  header.writeUInt8(isFdb ? AF_BRIDGE : AF[destination.family], 0);
  header.writeInt32LE(deviceIndex, 4);
  header.writeUInt16LE(NUD.permanent | (isFdb ? NUD.noArp : 0), 8);
  header.writeUInt8(isFdb ? NTF_SELF : 0, 10);
  return Buffer.concat([
    header,
    // A forwarding entry is removed whatever its destination is.
    ...(isFdb && isRemoval ? [] : [ip(NDA.destination, destination)]),
    attribute(NDA.macAddress, macBytes(object.macAddress)),
  ]);
}

/** struct fib_rule_hdr, followed by the priority. */
function ruleHeader({ isIpv6, priority }: PolicyRule, action: number): Buffer {
  const header = Buffer.alloc(12);
  header.writeUInt8(AF[isIpv6 === true ? 6 : 4], 0);
  header.writeUInt8(action, 7);
  return Buffer.concat([header, uint32(FRA.priority, priority)]);
}

function ruleBody(rule: PolicyRule): Buffer {
  const { mark, action } = rule;
  return Buffer.concat([
    ruleHeader(rule, FR_ACT[action.type]),
    ...(mark === undefined ? [] : [uint32(FRA.mark, mark.value), uint32(FRA.mask, mark.mask)]),
    action.type === 'lookup' ? uint32(FRA.table, action.table) : uint32(FRA.goto, action.priority),
    uint8(FRA.protocol, RTPROT_KERNEL),
  ]);
}

/** `deviceIndex` is 0 for a route without a device. */
function routeBody(route: Route, deviceIndex: number): Buffer {
  const { via } = route;
  const isOnDevice = route.type === 'unicast' && via === undefined;
  return Buffer.concat([
    routeHeader(route, {
      protocol: RTPROT_KERNEL,
      scope: isOnDevice ? SCOPE.link : SCOPE.universe,
      type: RTN[route.type],
      flags: via === undefined ? 0 : RTNH_F_ONLINK,
    }),
    ...(via === undefined ? [] : [ip(RTA.gateway, requireIp(via, 'gateway'))]),
    ...(deviceIndex === 0 ? [] : [uint32(RTA.device, deviceIndex)]),
  ]);
}

/** struct rtmsg, followed by the table (whose number may not fit the struct) and the destination. */
function routeHeader(
  { destination, table, metric }: Route,
  rest: {
    readonly protocol: number;
    readonly scope: number;
    readonly type: number;
    readonly flags: number;
  },
): Buffer {
  const { family, first, prefixLength } = requirePrefix(destination);
  const fixed = Buffer.alloc(12);
  fixed.set([AF[family], prefixLength, 0, 0, 0, rest.protocol, rest.scope, rest.type]);
  fixed.writeUInt32LE(rest.flags, 8);
  return Buffer.concat([
    fixed,
    uint32(RTA.table, table),
    ...(metric === undefined ? [] : [uint32(RTA.metric, metric)]),
    ...(prefixLength === 0 ? [] : [ip(RTA.destination, { family, value: first })]),
  ]);
}
