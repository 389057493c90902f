import { release } from 'node:os';

import { SwarmError } from '@skep/kernel';

import { assemble, call, exit, set } from '../fastpath/bpf-assembler.ts';
import { loadProgram } from '../fastpath/bpf.ts';
import { kernelFeatures } from '../fastpath/programs.ts';
import { addClsactQdisc, setFilter } from '../fastpath/tc-messages.ts';
import { attachTcx } from '../fastpath/tcx.ts';
import { deviceIndexOf } from '../kernel/libc.ts';
import { NetlinkSocket } from '../kernel/netlink-socket.ts';

/**
 * Baseline for network benchmarks. Redirects every packet between a VXLAN device and the host end of a veth pair,
 * without any check. A network that isolates containers cannot be faster.
 * Usage: bare-redirect.ts VXLAN VETH, in the host's namespace. The programs stay attached.
 */
const REDIRECT = 23;
const REDIRECT_TO_PEER = 155;
const NAME = 'skep_least';

function indexOf(device = ''): number {
  const index = deviceIndexOf(device);
  if (index === undefined) {
    throw new SwarmError('not_found', `there is no device "${device}"`);
  }
  return index;
}

const kernel = new NetlinkSocket('routes');

async function attachRedirect(deviceIndex: number, to: number, redirect: number): Promise<void> {
  const program = loadProgram(NAME, assemble([set('r1', to), set('r2', 0), call(redirect), exit()]));
  const hook = { deviceIndex, end: 'arriving' } as const;
  if (kernelFeatures(release()).hasTcx) {
    await attachTcx(hook, program);
  } else {
    await kernel.request([addClsactQdisc(deviceIndex), setFilter({ ...hook, name: NAME, program })]);
  }
}

const [vxlan, veth] = [indexOf(process.argv[2]), indexOf(process.argv[3])];
await attachRedirect(veth, vxlan, REDIRECT);
await attachRedirect(vxlan, veth, REDIRECT_TO_PEER);
kernel.close();
