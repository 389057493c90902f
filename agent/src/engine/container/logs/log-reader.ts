import { watch, type FSWatcher } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';

import type { LogOptions, LogRecord } from '../../api/container-api.ts';
import { closeLogFiles, openLogFiles, type LogFile } from './log-file.ts';
import { LogLineJoiner } from './log-line-joiner.ts';
import { parseLogLine } from './log-record.ts';
import { TailSearch } from './log-tail.ts';

const POLL_MS = 1000;
/** Enough for the timestamp, the stream and the flag of a line. */
const LINE_PREFIX_BYTES = 64;

export interface LogSource {
  readonly path: string;
  /** Whether more output may follow. Checked before each read that could be the last. */
  readonly isLive: () => boolean;
  /** Calls `callback` when the container stops. Returns a function that unsubscribes. */
  readonly onEnd: (callback: () => void) => () => void;
  /** Start time of the latest run. No line continues across it. */
  readonly startedAtMs?: () => number;
  /** False if conmon adds no newline to an unfinished line at exit. */
  readonly closesLinesAtExit?: boolean;
  /** Rotation only renames and deletes files, and conmon never replaces one at its size limit. */
  readonly isNeverTrimmed?: boolean;
}

/** Reads the lines of a container's log, rotated files first, in the order in which they were completed. */
export async function* readLogs(source: LogSource, options: LogOptions): AsyncGenerator<LogRecord> {
  const { sinceMs = -Infinity, untilMs = Infinity, partialLineHoldMs = 0 } = options;
  const inRange = (lines: readonly LogRecord[]): LogRecord[] =>
    lines.filter(({ timeMs }) => timeMs >= sinceMs && timeMs <= untilMs);
  const joiner = new LogLineJoiner(source.closesLinesAtExit ?? true);
  const wasLive = source.isLive();
  let lastMs = -Infinity;
  for await (const record of readRecords(source, options)) {
    if (record === undefined) {
      yield* inRange(joiner.idle(Date.now(), partialLineHoldMs));
    } else {
      const isNewRun = startsRun(source, lastMs, record.timeMs);
      lastMs = record.timeMs;
      for (const line of inRange(
        isNewRun ? [...joiner.flush(true), ...joiner.add(record)] : joiner.add(record),
      )) {
        yield line;
      }
    }
    if (lastMs > untilMs && (record === undefined || !joiner.hasLineFrom(untilMs))) {
      yield* inRange(joiner.flush(false));
      return;
    }
  }
  yield* inRange(joiner.flush(options.follow === true ? !source.isLive() : !wasLive));
}

function startsRun(source: LogSource, previousMs: number, timeMs: number): boolean {
  const startedAtMs = source.startedAtMs?.() ?? -Infinity;
  return previousMs < startedAtMs && timeMs >= startedAtMs;
}

/** Yields conmon's records for the selected streams, and undefined whenever a following reader has caught up. */
async function* readRecords(source: LogSource, options: LogOptions): AsyncGenerator<LogRecord | undefined> {
  const queue = await openLogFiles(source.path);
  try {
    options.onOpen?.();
    await seekSince(queue, options);
    const surplus = await seekTail(queue, options);
    const lines = options.follow === true ? followLines(source, queue, options.signal) : allLines(queue);
    for await (const line of lines) {
      const record = line && parseSelected(line, options);
      if (record !== undefined && surplus[record.stream] > 0) {
        surplus[record.stream] -= 1;
      } else if (record !== undefined || line === undefined) {
        yield record;
      }
    }
  } finally {
    await closeLogFiles(queue);
  }
}

function parseSelected(line: Buffer, options: LogOptions): LogRecord | undefined {
  const record = parseLogLine(line);
  return record !== undefined && options[record.stream] !== false ? record : undefined;
}

async function* allLines(files: readonly LogFile[]): AsyncGenerator<Buffer> {
  for (const file of files) {
    yield* file.available();
  }
}

/** Skips most of the lines before `sinceMs` without parsing them. */
async function seekSince(files: readonly LogFile[], { tail, sinceMs }: LogOptions): Promise<void> {
  if (tail !== undefined || sinceMs === undefined) {
    return;
  }
  const isOld = (line: Buffer): boolean => (parseLogLine(line)?.timeMs ?? Infinity) < sinceMs;
  for (const file of files) {
    await file.skipWhile(isOld);
  }
}

/** Positions the files before the last `tail` lines. Returns how many records of each stream to skip from there. */
async function seekTail(files: readonly LogFile[], options: LogOptions): Promise<TailSearch['surplus']> {
  const { tail, untilMs = Infinity } = options;
  const search = new TailSearch(tail ?? 0);
  const rewind = async (file: LogFile): Promise<void> => {
    for await (const line of file.rewind()) {
      const record = parseSelected(line, options);
      if (record !== undefined && record.timeMs <= untilMs) {
        search.take(record);
      }
      if (search.isDone) {
        return;
      }
    }
  };
  for (const file of tail === undefined ? [] : files.toReversed()) {
    await file.seekEnd();
    if (!search.isDone) {
      await rewind(file);
    }
  }
  return search.surplus;
}

/** Reads the files of `queue` and their successors. The caller closes the files that remain in it. */
async function* followLines(
  source: LogSource,
  queue: LogFile[],
  signal?: AbortSignal,
): AsyncGenerator<Buffer | undefined> {
  const changes = new ChangeWaiter(source, signal);
  let lastLine: Buffer | undefined;
  try {
    while (!changes.isAborted) {
      // Both checks come before the read, so that it sees everything that was written until then.
      const wasLive = source.isLive();
      const [file] = queue;
      const isComplete = file === undefined || queue.length > 1 || (await file.isReplacedAt(source.path));
      for await (const line of file?.available() ?? []) {
        lastLine = line;
        yield line;
      }
      if (isComplete && queue.length <= 1) {
        queue.push(...(await openSuccessors(source, file, lastLine)));
      }
      const next = queue.findIndex((other) => other !== file);
      if (next !== -1) {
        await closeLogFiles(queue.splice(0, next));
      } else if (wasLive) {
        yield undefined;
        await changes.wait();
      } else {
        return;
      }
    }
  } finally {
    changes.close();
  }
}

/** Opens the files that were started after `file`, oldest first. */
async function openSuccessors(
  { path, isNeverTrimmed = false }: LogSource,
  file: LogFile | undefined,
  lastLine: Buffer | undefined,
): Promise<LogFile[]> {
  const files = await openLogFiles(path);
  try {
    const index = files.findIndex(({ inode }) => inode === file?.inode);
    const older =
      file === undefined || index !== -1 || isNeverTrimmed ? index + 1 : await countRead(files, lastLine);
    await closeLogFiles(files.splice(0, older));
    return files;
  } catch (error: unknown) {
    await closeLogFiles(files);
    throw error;
  }
}

/**
 * Returns how many of the oldest files must be skipped after the reader's file was removed, or replaced at conmon's
 * size limit. Only the timestamps show that. The newest file is never skipped.
 */
async function countRead(files: readonly LogFile[], lastLine: Buffer | undefined): Promise<number> {
  const timeOf = (line: Buffer | undefined): number => (line && parseLogLine(line))?.timeMs ?? Infinity;
  for (const [index, file] of files.slice(0, -1).entries()) {
    if (timeOf(await file.head(LINE_PREFIX_BYTES)) > timeOf(lastLine)) {
      return index;
    }
  }
  return Math.max(0, files.length - 1);
}

/** Waits until the log may have grown, the container has stopped, or the reader has aborted. */
class ChangeWaiter {
  #wake: (() => void) | undefined;
  #hasChanged = false;
  readonly #watcher: FSWatcher | undefined;
  readonly #unsubscribe: () => void;
  readonly #signal: AbortSignal | undefined;
  readonly #onChange = (): void => {
    this.#hasChanged = true;
    this.#wake?.();
  };

  constructor(source: LogSource, signal: AbortSignal | undefined) {
    try {
      this.#watcher = watch(dirname(source.path), (_event, name) => {
        // The spool is in the same directory, and changes far more often.
        if (name?.startsWith(basename(source.path)) !== false) {
          this.#onChange();
        }
      }).on('error', this.#onChange);
    } catch {
      // The container was removed, or the host has no inotify watch left. `wait` also polls.
    }
    this.#unsubscribe = source.onEnd(this.#onChange);
    this.#signal = signal;
    signal?.addEventListener('abort', this.#onChange);
  }

  get isAborted(): boolean {
    return this.#signal?.aborted === true;
  }

  async wait(): Promise<void> {
    if (!this.#hasChanged && !this.isAborted) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, POLL_MS);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    this.#wake = undefined;
    this.#hasChanged = false;
  }

  close(): void {
    this.#watcher?.close();
    this.#unsubscribe();
    this.#signal?.removeEventListener('abort', this.#onChange);
  }
}

/** Writes a message to conmon's control fifo. */
export async function writeControl(controlPath: string, message: string): Promise<void> {
  await writeFile(controlPath, message, { flag: 'r+' });
}
