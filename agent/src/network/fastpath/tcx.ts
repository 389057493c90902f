/**
 * Attaches eBPF programs with tcx (Linux 6.6 and later). This bypasses tc filters, whose overhead per packet exceeds
 * that of a small program. The programs outlive this process and are deleted with the device.
 */
import { ERRNO } from '@skep/io/libc/errno';
import { addressOf } from '@skep/io/libc/memory';
import { isSwarmError } from '@skep/kernel';

import { closeFd } from '../kernel/libc.ts';
import { bpf, bpfInBackground } from './bpf.ts';

const COMMAND = { attach: 8, detach: 9, open: 13, describe: 15, list: 16 } as const;
const ATTACH_TYPE = { arriving: 46, leaving: 47 } as const;
const REQUEST_BYTES = 64;
/** The kernel's limit per hook. */
const PROGRAMS_MAX = 64;
/** Layout of struct bpf_prog_info, up to the name. */
const INFO = { bytes: 80, id: 4, name: 64 } as const;

export interface TcxHook {
  readonly deviceIndex: number;
  readonly end: keyof typeof ATTACH_TYPE;
}

/**
 * Attaches a program to a device's ingress or egress hook, after the existing ones. Detaches a program of the same name
 * that an earlier process left. @throws SwarmError `unavailable` with the kernel's error.
 */
export async function attachTcx(hook: TcxHook, program: number): Promise<void> {
  try {
    await bpfInBackground(COMMAND.attach, requestFor(hook, program));
  } catch (error) {
    if (isSwarmError(error) && error.details['errno'] === ERRNO.EEXIST) {
      return;
    }
    throw error;
  }
  const attached = describe(program);
  for (const id of (await programsAt(hook)).filter((other) => other !== attached.id)) {
    const other = openById(id);
    try {
      if (describe(other).name === attached.name) {
        await bpfInBackground(COMMAND.detach, requestFor(hook, other));
      }
    } finally {
      closeFd(other);
    }
  }
}

function requestFor({ deviceIndex, end }: TcxHook, program: number): Buffer {
  const request = Buffer.alloc(REQUEST_BYTES);
  [deviceIndex, program, ATTACH_TYPE[end]].forEach((value, index) => request.writeUInt32LE(value, index * 4));
  return request;
}

/** Returns the IDs of the attached programs in execution order. */
async function programsAt({ deviceIndex, end }: TcxHook): Promise<number[]> {
  const ids = new Uint32Array(PROGRAMS_MAX);
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(deviceIndex, 0);
  request.writeUInt32LE(ATTACH_TYPE[end], 4);
  request.writeBigUInt64LE(addressOf(Buffer.from(ids.buffer)), 16);
  request.writeUInt32LE(PROGRAMS_MAX, 24);
  const response = await bpfInBackground(COMMAND.list, request);
  return [...ids.subarray(0, response.readUInt32LE(24))];
}

function openById(id: number): number {
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(id, 0);
  return bpf(COMMAND.open, request);
}

function describe(program: number): { readonly id: number; readonly name: string } {
  const info = Buffer.alloc(INFO.bytes);
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(program, 0);
  request.writeUInt32LE(info.length, 4);
  request.writeBigUInt64LE(addressOf(info), 8);
  bpf(COMMAND.describe, request);
  return { id: info.readUInt32LE(INFO.id), name: info.toString('latin1', INFO.name).split('\0')[0] ?? '' };
}
