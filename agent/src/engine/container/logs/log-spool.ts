import {
  appendFileSync,
  closeSync,
  constants,
  openSync,
  read,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { promisify } from 'node:util';

import { z } from 'zod';

import { isErrno } from '@skep/io/fs';
import { ERRNO, callInBackground, errnoName } from '@skep/io/libc/errno';
import { fallocate } from '@skep/io/libc/file';
import { tryParseJson } from '@skep/kernel';

import { LogOrigin } from './log-settings.ts';
import { OpenLine, RESTART_MARK } from './message-splitter.ts';

const FALLOC_FL_KEEP_SIZE = 1;
const FALLOC_FL_PUNCH_HOLE = 2;
/** Consumed output is freed in steps of this size while the container runs. */
const RECLAIM_BYTES = 256 * 1024;
const BLOCK_BYTES = 4096;
export const CURSOR_SUFFIX = '.cursor';

const readAt = promisify(read);

/** How far one consumer has processed the spool. */
const Position = z.object({
  offset: z.int().min(0),
  open: z.array(OpenLine),
  /** The number of messages after that offset that the consumer has already written. */
  written: z.int().min(0).optional(),
  /** The number of lines that were dropped before that offset, and that the log does not mark yet. */
  dropped: z.int().min(1).optional(),
  /** The log file and its size after those messages. What follows in the file will be written again. */
  file: z.object({ inode: z.number(), bytes: z.int() }).optional(),
});
export type Position = z.infer<typeof Position>;

const Cursor = z.object({
  store: Position.optional(),
  receiver: Position.optional(),
  /** Set once the container is removed. */
  origin: LogOrigin.optional(),
});
export type ConsumerName = 'store' | 'receiver';

/**
 * The file that conmon appends a container's output to, and the persisted positions of its consumers. Output that all
 * consumers have processed is freed by punching a hole, so offsets never change and conmon never reopens the file.
 */
export class LogSpool {
  /** The size at the last {@link measure}. */
  size = 0;
  /** The container had stopped at the last {@link measure}. */
  isComplete = false;
  /** False once the file system has rejected hole punching. The spool then grows without a limit. */
  canReclaim = true;
  #path: string;
  #cursor: z.infer<typeof Cursor> = {};
  /** The offset that all consumers have processed. */
  #consumed = 0;
  #reclaimed = 0;
  #isReclaiming = false;
  readonly #onError: (error: unknown) => void;

  /** `onError` receives failures that lose no output. */
  constructor(path: string, onError: (error: unknown) => void) {
    this.#path = path;
    this.#onError = onError;
    this.measure(false);
    if (statSync(this.#cursorPath, { throwIfNoEntry: false }) !== undefined) {
      const [line = ''] = readFileSync(this.#cursorPath, 'utf8').split('\n', 1);
      this.#cursor = Cursor.safeParse(tryParseJson(line)).data ?? {};
    }
    for (const name of ['store', 'receiver'] as const) {
      // After a host crash, the cursor can be ahead of the file.
      if (this.position(name).offset > this.size) {
        this.#cursor[name] = { offset: this.size, open: [] };
        this.#save();
      }
    }
    const { offset, open, dropped } = this.position('store');
    // If a full disk has prevented a save, the stored log has the only copy of the output after the cursor.
    if (offset < this.size ? this.#isFreed(offset) : open.length === 0) {
      this.#cursor.store &&= { offset, open, dropped };
    }
  }

  get path(): string {
    return this.#path;
  }

  get origin(): LogOrigin | undefined {
    return this.#cursor.origin;
  }

  get #cursorPath(): string {
    return `${this.#path}${CURSOR_SUFFIX}`;
  }

  /** Returns whether the size has changed. */
  measure(isComplete: boolean): boolean {
    const before = this.size;
    this.size = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
    this.isComplete = isComplete;
    return this.size !== before;
  }

  position(name: ConsumerName): Position {
    return this.#cursor[name] ?? { offset: 0, open: [] };
  }

  /** Whether a consumer has processed all output. */
  isConsumedBy(name: ConsumerName): boolean {
    const { offset, open } = this.position(name);
    return offset === this.size && open.length === 0;
  }

  /** Returns up to `bytesMax` of the measured output as Latin-1. */
  async read(offset: number, bytesMax: number): Promise<string> {
    if (offset >= this.size) {
      return '';
    }
    const buffer = Buffer.allocUnsafe(Math.min(bytesMax, this.size - offset));
    // A synchronous open cannot race with `moveTo`.
    const fd = openSync(this.#path, 'r');
    try {
      const { bytesRead } = await readAt(fd, buffer, 0, buffer.length, offset);
      return buffer.toString('latin1', 0, bytesRead);
    } finally {
      closeSync(fd);
    }
  }

  /** Persists the position of a consumer, and frees the output that none of `consumers` needs. */
  commit(name: ConsumerName, position: Position, consumers: readonly ConsumerName[]): void {
    this.#cursor[name] = position;
    // A full disk can prevent the save. The output is freed anyway, because a consumer skips holes.
    this.#save();
    this.#consumed = Math.min(...consumers.map((each) => this.position(each).offset));
    // The spool may be removed while its last hole is punched.
    this.#reclaim().catch((error: unknown) => isErrno(error, 'ENOENT') || this.#onError(error));
  }

  /** Ends the unfinished lines of the previous run. Call it only while conmon writes nothing. */
  markRestart(): void {
    try {
      appendFileSync(this.#path, `\n${RESTART_MARK}\n`);
    } catch (error: unknown) {
      this.#onError(error);
    }
  }

  /** Moves the spool of a stopped container out of its directory, with all that is needed to deliver it. */
  moveTo(path: string, origin: LogOrigin): void {
    this.#cursor.origin = origin;
    // The cursor comes first, because a spool without one cannot be delivered after a crash.
    this.#save(`${path}${CURSOR_SUFFIX}`);
    renameSync(this.#path, path);
    this.#path = path;
  }

  remove(): void {
    try {
      rmSync(this.#path, { force: true });
      rmSync(this.#cursorPath, { force: true });
    } catch (error: unknown) {
      this.#onError(error);
    }
  }

  #isFreed(offset: number): boolean {
    const fd = openSync(this.#path, 'r');
    try {
      const byte = Buffer.alloc(1);
      readSync(fd, byte, 0, 1, offset);
      return byte[0] === 0;
    } finally {
      closeSync(fd);
    }
  }

  /** Overwrites the first line in place, which needs no free space and no sync. */
  #save(path = this.#cursorPath): void {
    try {
      const line = Buffer.from(`${JSON.stringify(this.#cursor)}\n`);
      const fd = openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
      try {
        writeSync(fd, line, 0, line.length, 0);
      } finally {
        closeSync(fd);
      }
    } catch (error: unknown) {
      this.#onError(error);
    }
  }

  async #reclaim(): Promise<void> {
    const offset = this.#consumed;
    const step = this.isComplete && offset === this.size ? BLOCK_BYTES : RECLAIM_BYTES;
    if (this.#isReclaiming || offset - this.#reclaimed < step) {
      return;
    }
    const fd = openSync(this.#path, 'r+');
    this.#isReclaiming = true;
    this.#reclaimed = offset;
    try {
      const mode = FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE;
      const { result, errno } = await callInBackground(
        fallocate,
        fd,
        mode,
        0,
        offset - (offset % BLOCK_BYTES),
      );
      if (result !== 0) {
        this.canReclaim &&= errno !== ERRNO.EOPNOTSUPP;
        throw new Error(`cannot free space in ${this.#path}: ${errnoName(errno)}`);
      }
    } finally {
      this.#isReclaiming = false;
      closeSync(fd);
    }
    await this.#reclaim();
  }
}
