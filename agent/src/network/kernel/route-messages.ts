/**
 * rtnetlink(7) messages for routes to tasks. Each task that starts or stops changes a route on every host of its
 * network, and a child process would cost many times as much.
 */
import { requireIp, requirePrefix } from '@skep/kernel';

import type { Route } from './kernel-object.ts';
import { ip, uint32 } from './netlink.ts';
import type { NetlinkRequest } from './netlink.ts';
import type { KernelOp } from './reconcile.ts';

const RTM = { add: 24, remove: 25 } as const;
const CREATE_OR_REPLACE = 0x400 | 0x100;
const RTA = { destination: 1, device: 4, gateway: 5, metric: 6, table: 15 } as const;
const AF = { 4: 2, 6: 10 } as const;
const RTPROT_KERNEL = 2;
const RTN = { any: 0, unicast: 1, blackhole: 6, unreachable: 7 } as const;
const SCOPE = { universe: 0, link: 253, any: 255 } as const;
const RTNH_F_ONLINK = 4;

/**
 * Returns the requests for these operations, or undefined if one is not a route or its device does not exist.
 * `indexOf` returns a device's index.
 */
export function routeRequests(
  ops: readonly KernelOp[],
  indexOf: (device: string) => number | undefined,
): NetlinkRequest[] | undefined {
  const requests = ops.map(({ type, object }) =>
    object.kind !== 'route'
      ? undefined
      : type === 'remove'
        ? removal(object)
        : addition(object, object.device === undefined ? undefined : indexOf(object.device)),
  );
  return requests.every((request) => request !== undefined) ? requests : undefined;
}

function addition(route: Route, deviceIndex: number | undefined): NetlinkRequest | undefined {
  if (route.type === 'unicast' && deviceIndex === undefined) {
    return undefined;
  }
  const { via } = route;
  const isOnDevice = route.type === 'unicast' && via === undefined;
  return {
    type: RTM.add,
    flags: CREATE_OR_REPLACE,
    body: Buffer.concat([
      header(route, {
        protocol: RTPROT_KERNEL,
        scope: isOnDevice ? SCOPE.link : SCOPE.universe,
        type: RTN[route.type],
        flags: via === undefined ? 0 : RTNH_F_ONLINK,
      }),
      ...(via === undefined ? [] : [ip(RTA.gateway, requireIp(via, 'gateway'))]),
      ...(deviceIndex === undefined ? [] : [uint32(RTA.device, deviceIndex)]),
    ]),
    what: `set the route to ${route.destination}`,
  };
}

/** Matches any protocol and next hop. */
function removal(route: Route): NetlinkRequest {
  const type = route.type === 'unicast' ? RTN.any : RTN[route.type];
  const body = header(route, { protocol: 0, scope: SCOPE.any, type, flags: 0 });
  return { type: RTM.remove, flags: 0, body, what: `remove the route to ${route.destination}` };
}

/** struct rtmsg, followed by the table (whose number may not fit the struct) and the destination. */
function header(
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
