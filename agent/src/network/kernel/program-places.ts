/**
 * Programs at the ends of a device, as Linux has them from 6.6 on: each packet goes straight to them, past the filters of
 * `tc`, whose own work costs it more than a small program does. They outlast the process that sets them, and go with the device.
 */
import { ERRNO } from '@skep/io/libc/errno';
import { addressOf } from '@skep/io/libc/memory';
import { isSwarmError } from '@skep/kernel';

import { bpf, bpfInBackground } from './bpf.ts';
import { closeFd } from './libc.ts';

const COMMAND = { attach: 8, detach: 9, open: 13, describe: 15, list: 16 } as const;
const END = { arriving: 46, leaving: 47 } as const;
const REQUEST_BYTES = 64;
/** No end of a device takes more. */
const PROGRAMS_MAX = 64;
/** Of struct bpf_prog_info, up to the name. */
const INFO = { bytes: 80, id: 4, name: 64 } as const;

export interface ProgramPlace {
  readonly deviceIndex: number;
  readonly end: keyof typeof END;
}

/**
 * Lets a program see the packets that arrive at a device or leave by it: after those of others, and in place of one of the
 * same name that an earlier process has left. @throws SwarmError `unavailable` with the kernel's reason.
 */
export async function placeProgram(place: ProgramPlace, program: number): Promise<void> {
  try {
    await bpfInBackground(COMMAND.attach, requestFor(place, program));
  } catch (error) {
    if (isSwarmError(error) && error.details['errno'] === ERRNO.EEXIST) {
      return;
    }
    throw error;
  }
  const own = describe(program);
  for (const id of (await programsAt(place)).filter((other) => other !== own.id)) {
    const other = openById(id);
    try {
      if (describe(other).name === own.name) {
        await bpfInBackground(COMMAND.detach, requestFor(place, other));
      }
    } finally {
      closeFd(other);
    }
  }
}

function requestFor({ deviceIndex, end }: ProgramPlace, program: number): Buffer {
  const request = Buffer.alloc(REQUEST_BYTES);
  [deviceIndex, program, END[end]].forEach((value, index) => request.writeUInt32LE(value, index * 4));
  return request;
}

/** Numbers of the programs there, in the order in which packets come to them. */
async function programsAt({ deviceIndex, end }: ProgramPlace): Promise<number[]> {
  const ids = new Uint32Array(PROGRAMS_MAX);
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(deviceIndex, 0);
  request.writeUInt32LE(END[end], 4);
  request.writeBigUInt64LE(addressOf(Buffer.from(ids.buffer)), 16);
  request.writeUInt32LE(PROGRAMS_MAX, 24);
  const answer = await bpfInBackground(COMMAND.list, request);
  return [...ids.subarray(0, answer.readUInt32LE(24))];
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
