import { close, constants, fdatasync, open, readFileSync, readdirSync, write } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';

import { Mutex } from '@skep/io/concurrency';
import { syncDirectory } from '@skep/io/fs';
import { assert, present } from '@skep/kernel';
import { ByteWriter, type HardState } from '@skep/raft';

import type { DataKeys } from './data-key.ts';
import { ensureDirectory, streamFileDurably } from './durable-file.ts';
import { encodeFrame, reencryptFrames } from './frame.ts';
import { assembleLog, type LoadedLog, type Segment } from './log-assembly.ts';
import type { LogImage } from './log-image.ts';
import { segmentName, segmentNumberOf } from './segment.ts';
import { encodeRecords, type LogPosition, type WalRecord } from './wal-record.ts';

const openAsync = promisify(open);
const closeAsync = promisify(close);
const writeAsync = promisify(write);
const fdatasyncAsync = promisify(fdatasync);

/** Segments are preallocated to this size, so that a write does not have to grow the file. */
const SEGMENT_BYTES = 8 * 1024 * 1024;
const SPARE_NAME = 'spare.tmp';
const FRAME_BUFFER_BYTES_MAX = 1024 * 1024;
/** The kernel caches a file in folios as large as its writes, and a later write to a folio visits all of its blocks. */
const ZEROS = Buffer.alloc(64 * 1024);
/**
 * With O_DSYNC, a write returns when its data is durable, as if followed by fdatasync (open(2)). That needs one thread
 * pool round trip instead of two, and a disk error is reported for the write that caused it.
 */
const DURABLE = constants.O_RDWR | constants.O_DSYNC;

export interface WalOptions {
  readonly folder: string;
  readonly keys: DataKeys;
  readonly segmentBytes?: number;
}

/**
 * The write-ahead log: a sequence of segments of checksummed, encrypted frames. Each {@link write} is one frame and one
 * fdatasync, regardless of its record count. Writes must not overlap.
 */
export class Wal {
  readonly #folder: string;
  readonly #keys: DataKeys;
  readonly #segmentBytes: number;
  #segments: Segment[];
  #fd = -1;
  #offset = 0;
  #capacity = 0;
  #sequence: number;
  #position: LogPosition;
  #hardState: HardState;
  #isWriting = false;
  /** Reused across writes, because allocation costs more than encoding. */
  readonly #writer = new ByteWriter();
  #frameBuffer = Buffer.alloc(0);
  /** Keeps the re-encryption from recreating a segment that is being removed. */
  readonly #oldSegments = new Mutex();
  #rolling: Promise<void> | undefined;
  #spare: Promise<void> | undefined;
  /** The size of the torn write that was zeroed when the log was opened. */
  readonly repairedBytes: number;

  private constructor(options: WalOptions, loaded: LoadedLog) {
    this.#folder = options.folder;
    this.#keys = options.keys;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#segments = [...loaded.segments];
    this.#sequence = loaded.nextSequence;
    this.#position = loaded.image.last;
    this.#hardState = loaded.image.hardState;
    this.repairedBytes = loaded.tornBytes;
  }

  /**
   * Reads the log in `folder`, zeroes a torn tail, and opens it for writing. A missing directory is an empty log.
   * @throws SwarmError `data_loss` for any other corruption.
   */
  static async open(options: WalOptions): Promise<{ readonly wal: Wal; readonly image: LogImage }> {
    ensureDirectory(options.folder);
    await rm(join(options.folder, SPARE_NAME), { force: true });
    const loaded = loadLog(options);
    const wal = new Wal(options, loaded);
    await wal.#openLast(loaded);
    return { wal, image: loaded.image };
  }

  get nextSequence(): number {
    return this.#sequence;
  }

  async #openLast(loaded: LoadedLog): Promise<void> {
    const last = this.#segments.at(-1);
    if (last === undefined) {
      await this.#startSegment(1);
      return;
    }
    this.#fd = await openAsync(join(this.#folder, segmentName(last.number)), DURABLE);
    this.#offset = loaded.endOffset;
    this.#capacity = loaded.fileBytes;
    if (loaded.tornBytes > 0) {
      await fillZeros(this.#fd, loaded.endOffset, loaded.endOffset + loaded.tornBytes);
    }
    if (this.#offset === 0) {
      // A crash interrupted the creation of this segment.
      await this.#writeStart();
    }
  }

  /**
   * Writes `records` durably and atomically, in order. After a failure for lack of space, the same write may be
   * retried.
   */
  async write(records: readonly WalRecord[]): Promise<void> {
    assert(!this.#isWriting, 'a write to the log is already under way');
    assert(records.length > 0, 'an empty write makes nothing durable');
    this.#isWriting = true;
    try {
      // A rollover may be in progress between two writes.
      if (this.#rolling !== undefined) {
        await this.#rolling;
      }
      if (this.#offset === 0) {
        await this.#writeStart();
      }
      let frame = this.#encode(records);
      if (this.#offset + frame.length > this.#capacity) {
        await this.#cut(frame.length);
        frame = this.#encode(records);
      }
      await this.#writeFrame(frame);
      this.#updatePosition(records);
      this.#prepareNext();
    } finally {
      this.#isWriting = false;
    }
  }

  #encode(records: readonly WalRecord[]): Buffer {
    const plain = encodeRecords(records, this.#writer);
    const allocate = (sizeBytes: number): Buffer => this.#allocate(sizeBytes);
    return encodeFrame(this.#keys, { file: 'wal', sequence: this.#sequence, allocate }, plain);
  }

  /** Reuses one buffer, because the previous frame is on disk before the next is encoded. */
  #allocate(sizeBytes: number): Buffer {
    if (sizeBytes > FRAME_BUFFER_BYTES_MAX) {
      return Buffer.allocUnsafe(sizeBytes);
    }
    if (sizeBytes > this.#frameBuffer.length) {
      this.#frameBuffer = Buffer.allocUnsafeSlow(Math.min(sizeBytes * 2, FRAME_BUFFER_BYTES_MAX));
    }
    return this.#frameBuffer.subarray(0, sizeBytes);
  }

  async #writeFrame(frame: Buffer): Promise<void> {
    for (let done = 0; done < frame.length;) {
      const { bytesWritten } = await writeAsync(
        this.#fd,
        frame,
        done,
        frame.length - done,
        this.#offset + done,
      );
      done += bytesWritten;
    }
    this.#offset += frame.length;
    this.#sequence += 1;
  }

  #updatePosition(records: readonly WalRecord[]): void {
    for (const record of records) {
      this.#position = record.entries.at(-1) ?? record.position ?? this.#position;
      this.#hardState = record.hardState ?? this.#hardState;
    }
  }

  /**
   * Re-encrypts the log with the current key while writes continue. New writes go to a new segment, and the older
   * segments are replaced atomically, one at a time.
   */
  async reencrypt(): Promise<void> {
    await this.#rollOver();
    for (const segment of this.#segments.slice(0, -1)) {
      const path = join(this.#folder, segmentName(segment.number));
      await this.#oldSegments.run(async () => {
        const reencrypted = this.#segments.includes(segment)
          ? reencryptFrames(this.#keys, 'wal', await readFile(path))
          : undefined;
        if (reencrypted !== undefined) {
          await streamFileDurably(path, [reencrypted]);
        }
      });
    }
    // A segment that is still being removed needs the old key after a crash.
    await this.#oldSegments.idle();
  }

  async #rollOver(): Promise<void> {
    while (this.#isWriting) {
      await setImmediate();
    }
    this.#rolling = this.#cut();
    try {
      await this.#rolling;
    } finally {
      this.#rolling = undefined;
    }
  }

  /** Starts the next segment. */
  async #cut(frameBytes = 0): Promise<void> {
    const last = present(this.#segments.at(-1), 'last segment');
    await this.#startSegment(last.number + 1, frameBytes);
  }

  async #startSegment(number: number, frameBytes = 0): Promise<void> {
    const path = join(this.#folder, segmentName(number));
    const spare = this.#spare ?? this.#preallocate();
    // If the preallocation failed, the next write retries it.
    this.#spare = undefined;
    await spare;
    const fd = await openAsync(join(this.#folder, SPARE_NAME), DURABLE);
    await rename(join(this.#folder, SPARE_NAME), path);
    await syncDirectory(this.#folder);
    if (this.#fd >= 0) {
      await closeAsync(this.#fd);
    }
    this.#fd = fd;
    this.#offset = 0;
    this.#capacity = Math.max(this.#segmentBytes, frameBytes);
    const { logIndex, term } = this.#position;
    this.#segments.push({ number, start: { logIndex, term } });
    await this.#writeStart();
  }

  /** Preallocates the next segment once this one is half full, so that a rollover costs only a rename. */
  #prepareNext(): void {
    if (this.#spare === undefined && this.#offset * 2 > this.#capacity) {
      this.#spare = this.#preallocate();
      // The rollover reports the error.
      this.#spare.catch(() => undefined);
    }
  }

  async #writeStart(): Promise<void> {
    const position = present(this.#segments.at(-1), 'last segment').start;
    await this.#writeFrame(
      this.#encode([{ kind: 'start', position, entries: [], hardState: this.#hardState }]),
    );
  }

  async #preallocate(): Promise<void> {
    const fd = await openAsync(join(this.#folder, SPARE_NAME), 'w', 0o600);
    try {
      await fillZeros(fd, 0, this.#segmentBytes);
      await fdatasyncAsync(fd);
    } catch (error) {
      // Remove the partial file, because the disk may be full.
      await rm(join(this.#folder, SPARE_NAME), { force: true });
      throw error;
    } finally {
      await closeAsync(fd);
    }
  }

  /**
   * Removes the segments that hold only entries up to `logIndex`, which a durable snapshot covers. The segment with
   * that entry is retained, to verify that the log matches the snapshot.
   */
  async removeBefore(logIndex: number): Promise<void> {
    const firstRetained = this.#segments.findLastIndex((segment) => segment.start.logIndex <= logIndex);
    const removed = this.#segments.splice(0, Math.max(firstRetained, 0));
    await this.#oldSegments.run(async () => {
      for (const segment of removed) {
        await rm(join(this.#folder, segmentName(segment.number)), { force: true });
      }
      if (removed.length > 0) {
        await syncDirectory(this.#folder);
      }
    });
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  async close(): Promise<void> {
    await this.#oldSegments.idle();
    await this.#spare?.catch(() => undefined);
    if (this.#fd >= 0) {
      const fd = this.#fd;
      this.#fd = -1;
      await closeAsync(fd);
    }
  }
}

async function fillZeros(fd: number, from: number, to: number): Promise<void> {
  for (let at = from; at < to;) {
    const length = Math.min(ZEROS.length, to - at);
    const { bytesWritten } = await writeAsync(fd, ZEROS, 0, length, at);
    at += bytesWritten;
  }
}

function loadLog({ folder, keys }: WalOptions): LoadedLog {
  const numbers = readdirSync(folder)
    .map(segmentNumberOf)
    .filter((number) => number !== undefined)
    .sort((a, b) => a - b);
  const files = numbers.map((number) => {
    const path = join(folder, segmentName(number));
    return { number, path, read: () => readFileSync(path) };
  });
  return assembleLog(files, keys);
}
