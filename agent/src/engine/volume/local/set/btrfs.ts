// Subvolumes, through the btrfs program. Only the query that an idle set repeats is a system call.
import { constants, existsSync } from 'node:fs';
import { open } from 'node:fs/promises';

import { isErrno } from '@skep/io/fs';
import { callInBackground, errnoName } from '@skep/io/libc/errno';
import { ioctl } from '@skep/io/libc/socket';
import { run, type ExitStatus } from '@skep/io/process';
import { syncFilesystem } from '@skep/io/syscalls';
import { SwarmError } from '@skep/kernel';

/** `struct btrfs_ioctl_get_subvol_info_args` of linux/btrfs.h. */
const SUBVOLUME_INFO = {
  request: 0x81f8943c,
  bytes: 504,
  id: 0,
  generation: 280,
  flags: 288,
  ctransid: 344,
} as const;
const READ_ONLY = 1n;
const MESSAGE_CHARS_MAX = 300;

interface Subvolume {
  readonly id: number;
  /** The transaction that last changed a file, as of the last commit. A snapshot starts with that of its source. */
  readonly version: number;
  /** The transaction that last wrote its tree for any reason, such as a snapshot of it. */
  readonly generation: number;
  readonly isReadOnly: boolean;
}

export function programError(action: string, { stderr }: Pick<ExitStatus, 'stderr'>): SwarmError {
  const lines = stderr.trim().split('\n');
  const line = lines.find((each) => each.startsWith('ERROR: ')) ?? lines[0] ?? '';
  const reason = line.replace('ERROR: ', '').slice(0, MESSAGE_CHARS_MAX) || 'the program was killed';
  const isFull = /No space left|quota exceeded/.test(reason);
  return new SwarmError(isFull ? 'resource_exhausted' : 'internal', `failed to ${action}: ${reason}`);
}

/** Runs a program and returns its output. `action` completes the message "failed to …". */
export async function runProgram(action: string, program: string, args: readonly string[]): Promise<string> {
  const result = await run(program, args).catch((error: unknown) => {
    const remedy = program.endsWith('btrfs') ? 'btrfs-progs' : 'util-linux';
    throw isErrno(error, 'ENOENT')
      ? new SwarmError(
          'failed_precondition',
          `the program ${program} is missing; install ${remedy} on the node`,
        )
      : error;
  });
  if (result.exitCode !== 0) {
    throw programError(action, result);
  }
  return result.stdout.toString();
}

export const btrfs = (action: string, ...args: readonly string[]): Promise<string> =>
  runProgram(action, 'btrfs', args);

export async function createSubvolume(path: string): Promise<void> {
  await btrfs('create a subvolume', 'subvolume', 'create', path);
}

/** Writes the dirty pages of `source` first. The snapshot is durable when this resolves. */
export async function createSnapshot(
  source: string,
  path: string,
  mode: 'readOnly' | 'writable',
): Promise<void> {
  await btrfs(
    'take a snapshot',
    'subvolume',
    'snapshot',
    ...(mode === 'readOnly' ? ['-r'] : []),
    source,
    path,
  );
}

export async function deleteSubvolume(path: string): Promise<void> {
  if (existsSync(path)) {
    await btrfs('delete a subvolume', 'subvolume', 'delete', path);
  }
}

export function inspectSubvolume(path: string): Promise<Subvolume> {
  return withDirectory(path, async (fd) => {
    const info = Buffer.alloc(SUBVOLUME_INFO.bytes);
    const { result, errno } = await callInBackground(ioctl, fd, SUBVOLUME_INFO.request, info);
    if (result < 0) {
      throw new SwarmError('internal', `failed to inspect a subvolume: ${errnoName(errno)}`);
    }
    return {
      id: Number(info.readBigUInt64LE(SUBVOLUME_INFO.id)),
      version: Number(info.readBigUInt64LE(SUBVOLUME_INFO.ctransid)),
      generation: Number(info.readBigUInt64LE(SUBVOLUME_INFO.generation)),
      isReadOnly: (info.readBigUInt64LE(SUBVOLUME_INFO.flags) & READ_ONLY) !== 0n,
    };
  });
}

/** Commits the file system that contains a directory. Without changes, Btrfs writes nothing. */
export const flushFileSystem = (path: string): Promise<void> => withDirectory(path, syncFilesystem);

export async function withDirectory<T>(path: string, work: (fd: number) => T | Promise<T>): Promise<T> {
  const directory = await open(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    return await work(directory.fd);
  } finally {
    await directory.close();
  }
}
