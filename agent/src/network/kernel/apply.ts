import { closeSync, openSync, writeFileSync } from 'node:fs';

import { ERRNO } from '@skep/io/libc/errno';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

import { runChild } from './child.ts';
import { deviceOf, keyOf, type Sysctl, type VxlanLink } from './kernel-object.ts';
import { deviceIndexOf } from './libc.ts';
import { NetlinkSocket, type NetlinkFailure } from './netlink-socket.ts';
import { addVxlan, type NetlinkRequest } from './netlink.ts';
import { enterNamespace } from './netns.ts';
import { opRequests } from './op-messages.ts';
import type { KernelOp } from './reconcile.ts';

/** Limited so that the errors fit the socket buffer. */
const OPS_PER_BATCH = 100;

/** An object to remove may already have been deleted with its device or namespace. */
const NOT_FOUND: ReadonlySet<number | undefined> = new Set([
  ERRNO.ENOENT,
  ERRNO.ESRCH,
  ERRNO.ENODEV,
  ERRNO.EADDRNOTAVAIL,
]);

/** An operation that the kernel rejected. */
export interface FailedOp {
  /** For example, `add route 5300 10.0.1.5/32`. */
  readonly command: string;
  readonly reason: string;
  /** The device that the object belongs to. Absent for the removal of a device. */
  readonly device?: string;
}

/** Changes the host's network configuration over netlink. The sockets stay open, because closing one for nftables is slow. */
export class KernelWriter {
  #routes: NetlinkSocket | undefined;
  #filters: NetlinkSocket | undefined;

  /** Applies the operations in order. Continues after errors and returns the failed operations. */
  async apply(ops: readonly KernelOp[]): Promise<FailedOp[]> {
    const failures: FailedOp[] = [];
    for (const batch of batchesOf(ops)) {
      const [first] = batch;
      if (first?.object.kind === 'sysctl') {
        failures.push(...setSysctl(first, first.object));
      } else if (first?.type === 'add' && first.object.kind === 'link' && first.object.type === 'vxlan') {
        const failed = await this.#createVxlan(first, first.object);
        failures.push(...(failed.length > 0 ? failed : await this.#send([{ ...first, type: 'change' }])));
      } else {
        failures.push(...(await this.#send(batch)));
      }
    }
    return failures;
  }

  /** Sends one atomic nftables transaction. @throws SwarmError `unavailable`. */
  async commit(transaction: readonly NetlinkRequest[]): Promise<void> {
    this.#filters ??= new NetlinkSocket('filters');
    const [failure] = await this.#filters.attempt(transaction);
    if (failure !== undefined) {
      throw new SwarmError('unavailable', `the kernel failed to ${failure.request.what}: ${failure.reason}`);
    }
  }

  close(): void {
    this.#routes?.close();
    this.#filters?.close();
    this.#routes = this.#filters = undefined;
  }

  async #send(ops: readonly KernelOp[]): Promise<FailedOp[]> {
    const indexes = new Map<string, number | undefined>();
    const indexOf = (device: string): number | undefined => {
      if (!indexes.has(device)) {
        indexes.set(device, deviceIndexOf(device));
      }
      return indexes.get(device);
    };
    const failures: FailedOp[] = [];
    const opOf = new Map<NetlinkRequest, KernelOp>();
    for (const op of ops) {
      const requests = opRequests(op, indexOf);
      if (requests === undefined) {
        failures.push(...failuresOf(op, { errno: ERRNO.ENODEV, reason: 'no such device' }));
      }
      requests?.forEach((request) => opOf.set(request, op));
    }
    this.#routes ??= new NetlinkSocket('routes');
    for (const failure of await this.#routes.attempt([...opOf.keys()])) {
      const op = opOf.get(failure.request);
      failures.push(...(op === undefined ? [] : failuresOf(op, failure)));
    }
    return failures;
  }

  /** The UDP socket of a VXLAN device is in the namespace from which the device was requested. */
  async #createVxlan(op: KernelOp, link: VxlanLink): Promise<FailedOp[]> {
    const opened: number[] = [];
    const open = (path: string): number => opened[opened.push(openSync(path, 'r')) - 1] ?? -1;
    let socket: NetlinkSocket | undefined;
    try {
      const openSocket = (): NetlinkSocket => new NetlinkSocket('routes');
      socket =
        link.underlayNetns === undefined
          ? openSocket()
          : enterNamespace(open(link.underlayNetns), openSocket);
      const failed = await socket.attempt([
        addVxlan({ ...link, namespaceFd: open('/proc/thread-self/ns/net') }),
      ]);
      return failed.flatMap((failure) => failuresOf(op, failure));
    } catch (error) {
      return failuresOf(op, { reason: errorMessage(error) });
    } finally {
      socket?.close();
      opened.forEach((fd) => closeSync(fd));
    }
  }
}

/** Each link gets a separate batch, because later requests need its index. So does each sysctl, which is a file write. */
function batchesOf(ops: readonly KernelOp[]): KernelOp[][] {
  const batches: KernelOp[][] = [];
  let open: KernelOp[] | undefined;
  for (const op of ops.filter(({ object }) => object.kind !== 'shortcut')) {
    if (op.object.kind === 'link' || op.object.kind === 'sysctl') {
      batches.push([op]);
      open = undefined;
    } else if (open === undefined || open.length === OPS_PER_BATCH) {
      open = [op];
      batches.push(open);
    } else {
      open.push(op);
    }
  }
  return batches;
}

function setSysctl(op: KernelOp, { path, value }: Sysctl): FailedOp[] {
  try {
    // Synchronous, because /proc/sys/net shows the namespace of the opening thread, and this thread is in the host's.
    writeFileSync(`/proc/sys/net/${path}`, value);
    return [];
  } catch (error) {
    return failuresOf(op, { reason: errorMessage(error) });
  }
}

function failuresOf(
  { type, object }: KernelOp,
  { errno, reason }: Pick<NetlinkFailure, 'reason'> & { readonly errno?: number | undefined },
): FailedOp[] {
  const device = type === 'remove' && object.kind === 'link' ? undefined : deviceOf(object);
  return type === 'remove' && errno !== undefined && NOT_FOUND.has(errno)
    ? []
    : [defined({ command: `${type} ${keyOf(object)}`, reason, device })];
}

/** Runs one atomic nft transaction. @throws SwarmError `unavailable` with nft's error message. */
export async function applyNft(transaction: string): Promise<void> {
  const result = await runChild({ command: 'nft', args: ['-f', '-'], input: transaction });
  if (result.exitCode !== 0) {
    throw new SwarmError('unavailable', `nft rejected the rules: ${firstLines(result.stderr)}`);
  }
}

function firstLines(text: string): string {
  return text.trim().split('\n').slice(0, 3).join(' ').slice(0, 500);
}
