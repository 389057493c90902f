/** The rtnetlink(7) equivalent of `tc filter replace ... bpf direct-action`. */
import { nested, text, uint32 } from '../kernel/netlink.ts';
import type { NetlinkRequest } from '../kernel/netlink.ts';

const MESSAGE = { newQueue: 36, newFilter: 44 } as const;
const CREATE = 0x400;
const TCA = { kind: 1, options: 2 } as const;
const TCA_BPF = { fd: 6, name: 7, flags: 8 } as const;
const DIRECT_ACTION = 1;
/** The clsact qdisc, and the parent handles of its ingress and egress hooks. */
const CLSACT = { handle: 0xffff0000, parent: 0xfffffff1 } as const;
const DIRECTION = { arriving: 0xfffffff2, leaving: 0xfffffff3 } as const;
/** Priority 1, and ETH_P_IP in network byte order. */
const FIRST_IPV4 = 0x10000 | 0x0008;

/** Creates the clsact qdisc unless it exists. */
export function addClsactQdisc(deviceIndex: number): NetlinkRequest {
  const body = Buffer.concat([
    header(deviceIndex, CLSACT.handle, CLSACT.parent, 0),
    text(TCA.kind, 'clsact'),
  ]);
  return { type: MESSAGE.newQueue, flags: CREATE, body, what: 'create a qdisc for filters' };
}

/** Attaches a program to a device's incoming or outgoing IPv4 packets, replacing the previous one. */
export function setFilter(filter: {
  readonly deviceIndex: number;
  readonly end: keyof typeof DIRECTION;
  readonly name: string;
  readonly program: number;
}): NetlinkRequest {
  const body = Buffer.concat([
    header(filter.deviceIndex, 1, DIRECTION[filter.end], FIRST_IPV4),
    text(TCA.kind, 'bpf'),
    nested(TCA.options, [
      uint32(TCA_BPF.fd, filter.program),
      text(TCA_BPF.name, filter.name),
      uint32(TCA_BPF.flags, DIRECT_ACTION),
    ]),
  ]);
  return { type: MESSAGE.newFilter, flags: CREATE, body, what: `set the filter ${filter.name}` };
}

/** struct tcmsg */
function header(deviceIndex: number, handle: number, parent: number, info: number): Buffer {
  const bytes = Buffer.alloc(20);
  [0, deviceIndex, handle, parent, info].forEach((value, index) => bytes.writeUInt32LE(value, index * 4));
  return bytes;
}
