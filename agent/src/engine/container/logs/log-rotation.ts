import { closeSync, openSync, statSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';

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

const RENAME_EXCHANGE = 2;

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

/** Returns the total size of a log's files. */
export function hardLimit({ bytesMax, filesMax }: LogLimits): number {
  return bytesMax * filesMax;
}

/**
 * Rotates the log of a container without a spool, if it has reached `bytesMax`. A message on conmon's control FIFO makes
 * conmon open a new file.
 */
export async function rotateDirectLog(path: string, controlPath: string, limits: LogLimits): Promise<void> {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) >= limits.bytesMax) {
    await shiftRotatedFiles(path, limits.filesMax);
    await retire(path, limits.filesMax);
    await writeControl(controlPath, '2 0 0\n');
  }
}

/**
 * Rotates a log: `path` becomes `path.1` and so on, and the file beyond `filesMax` is deleted. It atomically leaves an
 * empty file at `path`. Fluent Bit looks for the new file when it sees the rename, and otherwise only a minute later.
 */
export async function replaceLogFile(path: string, filesMax: number, mode: number): Promise<void> {
  await shiftRotatedFiles(path, filesMax);
  const previous = rotated(path, 1);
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
  await rm(rotated(path, oldest), { force: true });
  for (let number = oldest - 1; number >= 1; number -= 1) {
    await rename(rotated(path, number), rotated(path, number + 1)).catch(() => undefined);
  }
}

function retire(path: string, filesMax: number): Promise<void> {
  return filesMax > 1 ? rename(path, rotated(path, 1)) : rm(path, { force: true });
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

const rotated = (path: string, number: number): string => `${path}.${String(number)}`;
