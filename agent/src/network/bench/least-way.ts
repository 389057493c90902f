import { release } from 'node:os';

import { SwarmError } from '@skep/kernel';

import { loadProgram } from '../kernel/bpf.ts';
import { addFilterPlace, setFilter } from '../kernel/filter-messages.ts';
import { KernelSocket } from '../kernel/kernel-socket.ts';
import { deviceIndexOf } from '../kernel/libc.ts';
import { placeProgram } from '../kernel/program-places.ts';
import { assemble, call, exit, set } from '../shortcut/bpf-code.ts';
import { abilitiesOf } from '../shortcut/shortcut-programs.ts';

/**
 * Joins a VXLAN device and the host's end of a container's cable by the least that the kernel can do for a packet: whatever
 * arrives at one goes to the other, and nothing asks whether it may. A network that keeps containers apart costs more.
 * Usage: least-way.ts VXLAN CABLE, in the host's namespace; the devices keep their programs.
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

const kernel = new KernelSocket('routes');

async function lead(deviceIndex: number, to: number, redirect: number): Promise<void> {
  const program = loadProgram(NAME, assemble([set('r1', to), set('r2', 0), call(redirect), exit()]));
  const place = { deviceIndex, end: 'arriving' } as const;
  if (abilitiesOf(release()).hasProgramPlaces) {
    await placeProgram(place, program);
  } else {
    await kernel.request([addFilterPlace(deviceIndex), setFilter({ ...place, name: NAME, program })]);
  }
}

const [vxlan, cable] = [indexOf(process.argv[2]), indexOf(process.argv[3])];
await lead(cable, vxlan, REDIRECT);
await lead(vxlan, cable, REDIRECT_TO_PEER);
kernel.close();
