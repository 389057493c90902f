/** Programs that the kernel runs for packets, and their memory: bpf(2). */
import { ERRNO, callInBackground, errnoName, lastErrno } from '@skep/io/libc/errno';
import { addressOf } from '@skep/io/libc/memory';
import { prlimit } from '@skep/io/libc/process';
import { SYS_BPF, bpfSyscall } from '@skep/io/libc/socket';
import { SwarmError } from '@skep/kernel';

const COMMAND = { createMap: 0, updateElement: 2, loadProgram: 5 } as const;
const MAP_TYPE = { array: 2, lruHash: 9 } as const;
const TRAFFIC_CLASSIFIER = 3;
const INSTRUCTION_BYTES = 8;
/** What kernels from 5.10 on know of each request; the rest of the structure counts as zero. */
const REQUEST_BYTES = 72;
const NAME_BYTES_MAX = 15;
const RLIMIT_MEMLOCK = 8;

export interface BpfMap {
  readonly name: string;
  /** Of a hash, those that were used least make room for others. */
  readonly type: keyof typeof MAP_TYPE;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly entriesMax: number;
}

/** Answers its descriptor, which children do not inherit. @throws SwarmError `unavailable` with the kernel's reason. */
export function createMap({ name, type, keyBytes, valueBytes, entriesMax }: BpfMap): number {
  const request = Buffer.alloc(REQUEST_BYTES);
  for (const [index, value] of [MAP_TYPE[type], keyBytes, valueBytes, entriesMax].entries()) {
    request.writeUInt32LE(value, index * 4);
  }
  request.write(name.slice(0, NAME_BYTES_MAX), 28, 'latin1');
  return withMemory(() => bpf(COMMAND.createMap, request));
}

/** Sets one value of an array. */
export function setInArray(map: number, index: number, value: Buffer): void {
  const key = Buffer.alloc(4);
  key.writeUInt32LE(index);
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(map, 0);
  request.writeBigUInt64LE(addressOf(key), 8);
  request.writeBigUInt64LE(addressOf(value), 16);
  bpf(COMMAND.updateElement, request);
}

/** Loads a program for packets that come to a device or leave it; answers its descriptor. */
export function loadProgram(name: string, code: Buffer): number {
  // The programs call nothing that the kernel keeps for those under the GPL.
  const license = Buffer.from('Apache-2.0\0');
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(TRAFFIC_CLASSIFIER, 0);
  request.writeUInt32LE(code.length / INSTRUCTION_BYTES, 4);
  request.writeBigUInt64LE(addressOf(code), 8);
  request.writeBigUInt64LE(addressOf(license), 16);
  request.write(name.slice(0, NAME_BYTES_MAX), 48, 'latin1');
  return withMemory(() => bpf(COMMAND.loadProgram, request));
}

/** Answers what the kernel does. @throws SwarmError `unavailable` with its reason, in `details.errno` too. */
export function bpf(command: number, request: Buffer): number {
  const result = bpfSyscall(SYS_BPF, command, request, request.length);
  if (result < 0) {
    throw bpfError(lastErrno());
  }
  return result;
}

/**
 * As {@link bpf}, on another thread: for what waits behind the kernel's lock for networks. Answers the request, with what
 * the kernel has written into it.
 */
export async function bpfInBackground(command: number, request: Buffer): Promise<Buffer> {
  const { result, errno } = await callInBackground(bpfSyscall, SYS_BPF, command, request, request.length);
  if (result < 0) {
    throw bpfError(errno);
  }
  return request;
}

function bpfError(errno: number): SwarmError {
  return new SwarmError('unavailable', `the kernel rejected an eBPF request (${errnoName(errno)})`, {
    details: { errno },
  });
}

/** Kernels before 5.11 count this memory as locked, and services may lock next to none. */
function withMemory(work: () => number): number {
  try {
    return work();
  } catch (error) {
    const former = Buffer.alloc(16);
    if (
      !(error instanceof SwarmError && error.details['errno'] === ERRNO.EPERM) ||
      prlimit(0, RLIMIT_MEMLOCK, Buffer.alloc(16, 0xff), former) < 0
    ) {
      throw error;
    }
    try {
      return work();
    } finally {
      // Containers inherit it.
      prlimit(0, RLIMIT_MEMLOCK, former, null);
    }
  }
}
