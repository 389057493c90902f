/** Loads eBPF programs and creates their maps with bpf(2). */
import { ERRNO, callInBackground, errnoName, lastErrno } from '@skep/io/libc/errno';
import { addressOf } from '@skep/io/libc/memory';
import { prlimit } from '@skep/io/libc/process';
import { SYS_BPF, bpfSyscall } from '@skep/io/libc/socket';
import { SwarmError } from '@skep/kernel';

const COMMAND = { createMap: 0, updateElement: 2, loadProgram: 5, createLink: 28 } as const;
const MAP_TYPE = { array: 2, perCpuArray: 6, lruHash: 9, sockets: 15 } as const;
const PROGRAM = {
  classifier: { type: 3, attachType: 0 },
  socketLookup: { type: 30, attachType: 36 },
} as const;
const INSTRUCTION_BYTES = 8;
/** The part of union bpf_attr that kernels since 5.10 know. The rest counts as zero. */
const REQUEST_BYTES = 72;
const NAME_BYTES_MAX = 15;
const RLIMIT_MEMLOCK = 8;

export interface BpfMap {
  readonly name: string;
  /** `lruHash` evicts the least recently used entries. */
  readonly type: keyof typeof MAP_TYPE;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly entriesMax: number;
}

/** Creates a map and returns its close-on-exec descriptor. @throws SwarmError `unavailable` with the kernel's error. */
export function createMap({ name, type, keyBytes, valueBytes, entriesMax }: BpfMap): number {
  const request = Buffer.alloc(REQUEST_BYTES);
  for (const [index, value] of [MAP_TYPE[type], keyBytes, valueBytes, entriesMax].entries()) {
    request.writeUInt32LE(value, index * 4);
  }
  request.write(name.slice(0, NAME_BYTES_MAX), 28, 'latin1');
  return withMemlockRetry(() => bpf(COMMAND.createMap, request));
}

export function setInArray(map: number, index: number, value: Buffer): void {
  const key = Buffer.alloc(4);
  key.writeUInt32LE(index);
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(map, 0);
  request.writeBigUInt64LE(addressOf(key), 8);
  request.writeBigUInt64LE(addressOf(value), 16);
  bpf(COMMAND.updateElement, request);
}

/** Loads a program and returns its descriptor. */
export function loadProgram(name: string, code: Buffer, kind: keyof typeof PROGRAM = 'classifier'): number {
  // The programs call no GPL-only helpers.
  const license = Buffer.from('Apache-2.0\0');
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(PROGRAM[kind].type, 0);
  request.writeUInt32LE(code.length / INSTRUCTION_BYTES, 4);
  request.writeBigUInt64LE(addressOf(code), 8);
  request.writeBigUInt64LE(addressOf(license), 16);
  request.write(name.slice(0, NAME_BYTES_MAX), 48, 'latin1');
  request.writeUInt32LE(PROGRAM[kind].attachType, 68);
  return withMemlockRetry(() => bpf(COMMAND.loadProgram, request));
}

/** Attaches a socket lookup program to a network namespace, until the returned descriptor is closed. */
export function linkSocketLookup(program: number, namespace: number): number {
  const request = Buffer.alloc(REQUEST_BYTES);
  [program, namespace, PROGRAM.socketLookup.attachType].forEach((value, index) =>
    request.writeUInt32LE(value, index * 4),
  );
  return bpf(COMMAND.createLink, request);
}

/** Calls bpf(2). @throws SwarmError `unavailable` with `details.errno`. */
export function bpf(command: number, request: Buffer): number {
  const result = bpfSyscall(SYS_BPF, command, request, request.length);
  if (result < 0) {
    throw bpfError(lastErrno());
  }
  return result;
}

/**
 * Like {@link bpf}, on another thread, for commands that wait for the RTNL lock. Returns the request with the kernel's
 * output.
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

/**
 * Lifts RLIMIT_MEMLOCK if needed. Kernels before 5.11 count eBPF memory against it, and its default for services is
 * tiny.
 */
function withMemlockRetry(work: () => number): number {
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
      // Restore the limit, because containers inherit it.
      prlimit(0, RLIMIT_MEMLOCK, former, null);
    }
  }
}
