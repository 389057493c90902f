import { writeFileSync } from 'node:fs';

import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import type { FastPathAttachment } from '../kernel/kernel-object.ts';
import { closeFd, deviceIndexOf } from '../kernel/libc.ts';
import { NetlinkSocket } from '../kernel/netlink-socket.ts';
import type { KernelOp } from '../kernel/reconcile.ts';
import { createMap, loadProgram, setInArray } from './bpf.ts';
import {
  ARRIVAL_MAP,
  FLOWS_MAP,
  GENERATION_MAP,
  kernelFeatures,
  learnProgram,
  useProgram,
} from './programs.ts';
import type { KernelFeatures } from './programs.ts';
import { addClsactQdisc, setFilter } from './tc-messages.ts';
import { attachTcx } from './tcx.ts';

/**
 * Conntrack does not see fast path packets. Without this sysctl it would treat later packets as out of window, miss the
 * end of the connection, and keep the entry for days.
 */
const TCP_BE_LIBERAL = '/proc/sys/net/netfilter/nf_conntrack_tcp_be_liberal';

/** Limited so that the acknowledgements fit the socket buffer. */
const DEVICES_PER_BATCH = 20;

interface Programs {
  readonly generation: number;
  readonly use: number;
  readonly learn: Readonly<Record<FastPathAttachment['leadsTo'], number>>;
  /** All open descriptors, for closing. */
  readonly descriptors: readonly number[];
}

/** Attaches the eBPF fast path programs to the devices of overlay networks. */
export class FastPath {
  readonly #logger: Logger;
  readonly #kernel: KernelFeatures;
  #loaded: { readonly programs: Programs | undefined } | undefined;
  #generation = 0;
  #isInUse = false;

  /** @param kernelRelease as `uname -r` prints it. */
  constructor(logger: Logger, kernelRelease: string) {
    this.#logger = logger;
    this.#kernel = kernelFeatures(kernelRelease);
  }

  /** Whether this host supports the fast path. The first call loads the programs. */
  get isSupported(): boolean {
    return this.#programs() !== undefined;
  }

  /** Whether any device has needed the programs. */
  get isInUse(): boolean {
    return this.#isInUse && this.isSupported;
  }

  /**
   * Attaches the programs that `ops` adds. Never rejects and need not be awaited: without a program, packets take the
   * slow path.
   */
  async attach(ops: readonly KernelOp[]): Promise<void> {
    const attachments = ops.flatMap(({ object }) => (object.kind === 'shortcut' ? [object] : []));
    const programs = attachments.length === 0 ? undefined : this.#programs();
    if (programs === undefined) {
      return;
    }
    this.#isInUse = true;
    try {
      writeFileSync(TCP_BE_LIBERAL, '1');
      const usesTcx = ({ leadsTo }: FastPathAttachment): boolean =>
        this.#kernel.hasTcx && leadsTo === 'hosts';
      for (const attachment of attachments.filter(usesTcx)) {
        await attachWithTcx(programs, attachment);
      }
      const others = attachments.filter((attachment) => !usesTcx(attachment));
      for (let done = 0; done < others.length && this.isSupported; done += DEVICES_PER_BATCH) {
        await attachWithFilters(programs, others.slice(done, done + DEVICES_PER_BATCH));
      }
    } catch (err) {
      if (this.isSupported) {
        // Disabled until the next start. Without the programs, nothing would clear the priority that our rules set.
        this.close();
        this.#logger.warn(
          { err },
          'failed to attach the eBPF fast path; container traffic uses the slow path',
        );
      }
    }
  }

  /** Invalidates all learned flows, so that each passes the current routes, rules and firewalls. */
  invalidateFlows(): void {
    const programs = this.#loaded?.programs;
    if (programs === undefined) {
      return;
    }
    this.#generation += 1;
    const value = Buffer.alloc(4);
    value.writeUInt32LE(this.#generation);
    try {
      setInArray(programs.generation, 0, value);
    } catch (err) {
      this.#logger.warn(
        { err },
        'failed to invalidate the eBPF fast path; established flows keep their route for a few seconds',
      );
    }
  }

  /** Attached programs remain, but learn no flows once our rules stop marking packets. */
  close(): void {
    const programs = this.#loaded?.programs;
    this.#loaded = { programs: undefined };
    programs?.descriptors.forEach(closeFd);
  }

  #programs(): Programs | undefined {
    this.#loaded ??= { programs: this.#load() };
    return this.#loaded.programs;
  }

  #load(): Programs | undefined {
    const opened: number[] = [];
    const keep = (descriptor: number): number => {
      opened.push(descriptor);
      return descriptor;
    };
    try {
      const maps = {
        flows: keep(createMap(FLOWS_MAP)),
        generation: keep(createMap(GENERATION_MAP)),
        arrival: keep(createMap(ARRIVAL_MAP)),
      };
      const learn = (leadsTo: FastPathAttachment['leadsTo']): number =>
        keep(loadProgram('skep_learn', learnProgram(maps, this.#kernel, leadsTo)));
      return {
        generation: maps.generation,
        use: keep(loadProgram('skep_use', useProgram(maps, this.#kernel))),
        learn: { hosts: learn('hosts'), container: learn('container') },
        descriptors: opened,
      };
    } catch (error) {
      opened.forEach(closeFd);
      this.#logger.info(
        { reason: errorMessage(error) },
        'the kernel does not support the eBPF fast path; container traffic uses the slow path',
      );
      return undefined;
    }
  }
}

/**
 * Attaches with tcx, which is faster per packet but holds the RTNL lock for some milliseconds. That is acceptable for a
 * network's single VXLAN device, but not for each container.
 */
async function attachWithTcx(programs: Programs, { device, leadsTo }: FastPathAttachment): Promise<void> {
  const deviceIndex = deviceIndexOf(device);
  if (deviceIndex === undefined) {
    return;
  }
  try {
    await attachTcx({ deviceIndex, end: 'arriving' }, programs.use);
    await attachTcx({ deviceIndex, end: 'leaving' }, programs.learn[leadsTo]);
  } catch (error) {
    if (deviceIndexOf(device) === deviceIndex) {
      throw error;
    }
  }
}

/** Attaches as tc filters. Skips devices that were deleted with their containers in the meantime. */
async function attachWithFilters(
  programs: Programs,
  attachments: readonly FastPathAttachment[],
): Promise<void> {
  const numbered = attachments.flatMap(({ device, leadsTo }) => {
    const deviceIndex = deviceIndexOf(device);
    return deviceIndex === undefined ? [] : [{ device, deviceIndex, leadsTo }];
  });
  const requests = numbered.flatMap(({ deviceIndex, leadsTo }) => [
    addClsactQdisc(deviceIndex),
    setFilter({ deviceIndex, end: 'arriving', name: 'skep_use', program: programs.use }),
    setFilter({ deviceIndex, end: 'leaving', name: 'skep_learn', program: programs.learn[leadsTo] }),
  ]);
  const kernel = new NetlinkSocket('routes');
  try {
    await kernel.request(requests);
  } catch (error) {
    if (numbered.every(({ device, deviceIndex }) => deviceIndexOf(device) === deviceIndex)) {
      throw error;
    }
  } finally {
    kernel.close();
  }
}
