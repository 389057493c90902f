import { existsSync } from 'node:fs';
import { ERRNO, errnoName } from '@skep/io/libc/errno';
import { lseek, pipe2 } from '@skep/io/libc/file';
import { fileActions, posixSpawn, spawnAttributes, waitpid } from '@skep/io/libc/process';
import { SwarmError } from '@skep/kernel';
import { createMemoryFile } from './memory-file.ts';

/*
 * Starts programs with posix_spawn(3). Node forks, which copies the page tables and causes copy-on-write faults, and so
 * blocks the event loop for several milliseconds per program. posix_spawn shares the memory until exec and takes less
 * than one.
 */

/** Larger than either structure in any C library. */
const STRUCTURE_BYTES = 1024;
const SIGNAL_SET_BYTES = 128;
const POSIX_SPAWN_SETSIGDEF = 0x04;
const POSIX_SPAWN_SETSIGMASK = 0x08;
const POSIX_SPAWN_SETSID = 0x80;
const O_RDWR = 2;
const O_CLOEXEC = 0o2000000;
const WNOHANG = 1;
const STANDARD_DESCRIPTORS: readonly number[] = [0, 1, 2];
const NO_SIGNALS = Buffer.alloc(SIGNAL_SET_BYTES);
const ALL_SIGNALS = Buffer.alloc(SIGNAL_SET_BYTES, 0xff);
/** The last delay repeats, and some programs run as long as swarmd. */
const REAP_DELAYS_MS: readonly number[] = [1, 10, 100, 1000, 1000, 10_000];

export interface ProgramRequest {
  /** A path, or a name to look up in the PATH of `environment`. */
  readonly command: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly directory?: string;
  /** Starts a new session, so that signals to our process group do not reach the program. */
  readonly isSessionLeader?: boolean;
  /** Maps the program's descriptors to ours. Missing ones from 0 to 2 are /dev/null, and nothing else is inherited. */
  readonly descriptors: ReadonlyMap<number, number>;
}

/**
 * Starts a program in the calling thread's namespaces and returns its PID, which stays valid until it is reaped.
 * @throws SwarmError `failed_precondition` if the program cannot be run.
 */
export function startProgram(request: ProgramRequest): number {
  const actions = Buffer.alloc(STRUCTURE_BYTES);
  const attributes = Buffer.alloc(STRUCTURE_BYTES);
  fileActions.init(actions);
  spawnAttributes.init(attributes);
  try {
    for (const fd of STANDARD_DESCRIPTORS.filter((each) => !request.descriptors.has(each))) {
      fileActions.addOpen(actions, fd, '/dev/null', O_RDWR, 0);
    }
    for (const [target, fd] of request.descriptors) {
      fileActions.addDup2(actions, fd, target);
    }
    if (request.directory !== undefined) {
      fileActions.addChdir(actions, request.directory);
    }
    // Reset signals, because those that this process ignores (SIGPIPE) would stay ignored.
    const session = request.isSessionLeader === true ? POSIX_SPAWN_SETSID : 0;
    spawnAttributes.setFlags(attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | session);
    spawnAttributes.setSigDefault(attributes, ALL_SIGNALS);
    spawnAttributes.setSigMask(attributes, NO_SIGNALS);
    return spawnFirst(request, actions, attributes);
  } finally {
    spawnAttributes.destroy(attributes);
    fileActions.destroy(actions);
  }
}

function spawnFirst(request: ProgramRequest, actions: Buffer, attributes: Buffer): number {
  const { command, args, environment } = request;
  const argv = [command, ...args, null];
  const envp = [...Object.entries(environment).map(([name, value]) => `${name}=${value}`), null];
  const pid = [0];
  let errno = ERRNO.ENOENT;
  for (const path of findOnPath(command, environment['PATH'] ?? '')) {
    errno = posixSpawn(pid, path, actions, attributes, argv, envp);
    if (errno === 0) {
      return pid[0] ?? 0;
    }
    if (errno !== ERRNO.ENOENT) {
      break;
    }
  }
  const code = errnoName(errno);
  throw new SwarmError('failed_precondition', `cannot run ${command} (${code})`, { details: { code } });
}

/** Returns the files that a command can refer to, in the order of `path`. */
export function findOnPath(command: string, path: string): readonly string[] {
  return command.includes('/')
    ? [command]
    : path
        .split(':')
        .map((directory) => `${directory}/${command}`)
        .filter((each) => existsSync(each));
}

/** Creates a close-on-exec pipe. */
export function openPipe(): { readonly readEnd: number; readonly writeEnd: number } {
  const ends = [-1, -1];
  if (pipe2(ends, O_CLOEXEC) !== 0) {
    throw new SwarmError('resource_exhausted', 'failed to create a pipe: too many open files');
  }
  return { readEnd: ends[0] ?? -1, writeEnd: ends[1] ?? -1 };
}

/**
 * Returns a memfd that holds `text`, positioned at the start. Unlike a pipe, it takes input of any length without
 * blocking.
 */
export function memoryFile(text: string): number {
  const fd = createMemoryFile(Buffer.from(text));
  if (fd === undefined) {
    throw new SwarmError('resource_exhausted', 'failed to create an in-memory file: too many open files');
  }
  lseek(fd, 0, 0);
  return fd;
}

/** A program's exit code or terminating signal (0 if none). */
export interface ExitStatus {
  readonly exitCode: number | undefined;
  readonly signal: number;
}

/** Reaps a program that {@link startProgram} started. Returns undefined while it runs. Each status is returned once. */
export function tryWait(pid: number): ExitStatus | undefined {
  return reap(pid, WNOHANG);
}

/** Like {@link tryWait}, but blocks. Use it only for a program that is exiting, as when its pipes have closed. */
export function waitForExit(pid: number): ExitStatus {
  return reap(pid, 0) ?? { exitCode: 1, signal: 0 };
}

function reap(pid: number, options: number): ExitStatus | undefined {
  const status = [0];
  const reapedPid = waitpid(pid, status, options);
  if (reapedPid === 0) {
    return undefined;
  }
  const waitStatus = reapedPid === pid ? (status[0] ?? 0) : 0x100;
  const signal = waitStatus & 0x7f;
  return { exitCode: signal === 0 ? (waitStatus >> 8) & 0xff : undefined, signal };
}

/** Reaps a program in the background. */
export function reapLater(pid: number, attempt = 0): void {
  if (tryWait(pid) === undefined) {
    const delay = REAP_DELAYS_MS[Math.min(attempt, REAP_DELAYS_MS.length - 1)];
    setTimeout(() => {
      reapLater(pid, attempt + 1);
    }, delay).unref();
  }
}
