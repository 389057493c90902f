import { closeSync, createReadStream, createWriteStream, existsSync, openSync } from 'node:fs';
import { open, rename, rm, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';

import { AT_FDCWD, renameat2 } from '@skep/io/libc/file';
import { parseBytes } from '@skep/kernel';

import type { LoggingConfig } from '../../api/container-config.ts';
import { ROTATED_MAX } from './log-file.ts';
import { writeControl } from './log-reader.ts';

export interface LogLimits {
  /** A file is rotated when it reaches this size. */
  readonly bytesMax: number;
  /** Number of files, including the current one. */
  readonly filesMax: number;
}

/** Docker's default. */
const FILES_DEFAULT = 1;
const LOCAL_DEFAULTS: LogLimits = { bytesMax: 20 * 1024 ** 2, filesMax: 5 };

/** Delay before checking a log again after a rotation. */
const RECHECK_MS = 50;
const NEWLINE = 0x0a;
const RENAME_EXCHANGE = 2;
const LINE_SEARCH_BYTES = 64 * 1024;

/** Returns the limits of a container's log, or undefined if it is unlimited. */
export function logLimits(logging: LoggingConfig | undefined): LogLimits | undefined {
  const defaults = logging?.driver === 'local' ? LOCAL_DEFAULTS : undefined;
  const { 'max-size': size, 'max-file': files } = logging?.options ?? {};
  const parsed = size === undefined ? undefined : parseBytes(size);
  const bytesMax = parsed === undefined ? defaults?.bytesMax : parsed.ok ? parsed.value : 0;
  if (bytesMax === undefined || bytesMax <= 0) {
    return undefined;
  }
  const filesMax = Number(files ?? defaults?.filesMax ?? FILES_DEFAULT);
  return { bytesMax, filesMax: Number.isInteger(filesMax) && filesMax > 0 ? filesMax : FILES_DEFAULT };
}

/**
 * Returns the size at which conmon itself starts a new file. It bounds the output between two checks, even while swarmd
 * is down.
 */
export function hardLimit({ bytesMax, filesMax }: LogLimits): number {
  return bytesMax * filesMax;
}

interface ContainerLog {
  readonly path: string;
  readonly controlPath: string;
}

/**
 * Rotates the logs that conmon writes itself, for containers of versions before 0.3.0. The engine checks each log
 * periodically, and a fast-growing log is rechecked sooner.
 */
export class LogRotation {
  /** Containers whose next check is scheduled or, without a timer, in progress. Checks of one log never overlap. */
  readonly #timers = new Map<string, NodeJS.Timeout | undefined>();
  readonly #onError: (containerId: string, error: unknown) => void;

  constructor(onError: (containerId: string, error: unknown) => void) {
    this.#onError = onError;
  }

  /** Trims and rotates a log that exceeds its limits, and repeats that for as long as it grows fast. */
  async check(containerId: string, log: ContainerLog, limits: LogLimits): Promise<void> {
    if (this.#timers.has(containerId)) {
      return;
    }
    this.#timers.set(containerId, undefined);
    try {
      await this.#checkUntilStable(containerId, log, limits);
    } catch (error: unknown) {
      this.#timers.delete(containerId);
      throw error;
    }
  }

  close(): void {
    this.#timers.forEach((timer) => {
      clearTimeout(timer);
    });
    this.#timers.clear();
  }

  async #checkUntilStable(containerId: string, log: ContainerLog, limits: LogLimits): Promise<void> {
    if (!(await enforceLimits(log, limits))) {
      this.#timers.delete(containerId);
      return;
    }
    const timer = setTimeout(() => {
      this.#checkUntilStable(containerId, log, limits).catch((error: unknown) => {
        this.#timers.delete(containerId);
        this.#onError(containerId, error);
      });
    }, RECHECK_MS);
    timer.unref();
    this.#timers.set(containerId, timer);
  }
}

/** Returns whether the log was rotated. A failed trim, as on a full disk, does not prevent the rotation. */
async function enforceLimits(log: ContainerLog, limits: LogLimits): Promise<boolean> {
  try {
    await trimRotated(log, limits);
  } catch (error: unknown) {
    await rotateLog(log, limits);
    throw error;
  }
  return rotateLog(log, limits);
}

/**
 * Rotates a log that exceeds `bytesMax`: `log` becomes `log.1` and so on, up to `filesMax` files. A message on conmon's
 * control FIFO makes it reopen the log.
 */
async function rotateLog(log: ContainerLog, limits: LogLimits): Promise<boolean> {
  const { bytesMax, filesMax } = limits;
  if ((await sizeOf(log.path)) < bytesMax) {
    return false;
  }
  await shiftLogFiles(log.path, filesMax);
  await writeControl(log.controlPath, '2 0 0\n');
  return true;
}

/** Frees the name `path`: it becomes `path.1` and so on, and the file beyond `filesMax` is deleted. */
async function shiftLogFiles(path: string, filesMax: number): Promise<void> {
  await shiftRotatedFiles(path, filesMax);
  await retire(path, filesMax);
}

/**
 * Like {@link shiftLogFiles}, but atomically leaves an empty file at `path`. Fluent Bit looks for the new file when it
 * sees the rename, and otherwise only a minute later.
 */
export async function replaceLogFile(path: string, filesMax: number, mode: number): Promise<void> {
  await shiftRotatedFiles(path, filesMax);
  const previous = rotated({ path }, 1);
  if (!exchangeWithNewFile(path, previous, mode)) {
    await rm(previous, { force: true });
    await retire(path, filesMax);
  } else if (filesMax === 1) {
    await rm(previous, { force: true });
  }
}

/** Frees the name `path.1`. */
async function shiftRotatedFiles(path: string, filesMax: number): Promise<void> {
  const oldest = Math.max(1, Math.min(filesMax - 1, ROTATED_MAX));
  await rm(rotated({ path }, oldest), { force: true });
  for (let number = oldest - 1; number >= 1; number -= 1) {
    await rename(rotated({ path }, number), rotated({ path }, number + 1)).catch(() => undefined);
  }
}

function retire(path: string, filesMax: number): Promise<void> {
  return filesMax > 1 ? rename(path, rotated({ path }, 1)) : rm(path, { force: true });
}

/**
 * Returns false on a full disk, and on a file system without `RENAME_EXCHANGE`. It is synchronous, because
 * `openLogFiles` relies on that.
 */
function exchangeWithNewFile(path: string, other: string, mode: number): boolean {
  try {
    closeSync(openSync(other, 'wx', mode));
  } catch {
    return false;
  }
  return renameat2(AT_FDCWD, path, AT_FDCWD, other, RENAME_EXCHANGE) === 0;
}

const rotated = ({ path }: Pick<ContainerLog, 'path'>, number: number): string => `${path}.${String(number)}`;

async function sizeOf(path: string): Promise<number> {
  return stat(path).then(
    ({ size }) => size,
    () => 0,
  );
}

/**
 * Cuts the rotated files down to their limit, oldest lines first: a file can grow far beyond `bytesMax` between two
 * checks. It waits until the current file exists, because until then conmon still writes to the newest rotated file.
 */
async function trimRotated(log: ContainerLog, { bytesMax, filesMax }: LogLimits): Promise<void> {
  if (!existsSync(log.path)) {
    return;
  }
  let oversized: { path: string; bytes: number } | undefined;
  let budget = bytesMax * (filesMax - 1);
  for (let number = 1; number < filesMax; number += 1) {
    const path = rotated(log, number);
    const size = await sizeOf(path);
    if (size === 0) {
      break;
    }
    if (budget <= 0) {
      await rm(path, { force: true });
    } else if (size > budget) {
      oversized = { path, bytes: budget };
    }
    budget -= size;
  }
  // The copy needs disk space, so it comes after the deletions.
  if (oversized !== undefined) {
    await truncateToTail(oversized.path, oversized.bytes);
  }
}

/** Truncates a log to the complete lines in its last `bytes`. */
async function truncateToTail(path: string, bytes: number): Promise<void> {
  const start = await tailOffset(path, bytes);
  const shorter = `${path}.new`;
  try {
    await pipeline(createReadStream(path, { start }), createWriteStream(shorter, { mode: 0o600 }));
    await rename(shorter, path);
  } catch (error: unknown) {
    await rm(shorter, { force: true });
    throw error;
  }
}

/** Returns the offset of the first complete line in the last `bytes`. */
async function tailOffset(path: string, bytes: number): Promise<number> {
  const file = await open(path, 'r');
  try {
    const { size } = await file.stat();
    const near = Buffer.alloc(Math.min(LINE_SEARCH_BYTES, bytes));
    const { bytesRead } = await file.read(near, 0, near.length, size - bytes);
    return size - bytes + near.subarray(0, bytesRead).indexOf(NEWLINE) + 1;
  } finally {
    await file.close();
  }
}
