import { setTimeout } from 'node:timers/promises';

import { isDiskFull } from '@skep/io/fs';
import type { Logger } from 'pino';

import { assert } from '@skep/kernel';
import type { HardState, Ready } from '@skep/raft';

import type { SnapshotStore } from '../../wal/snapshot-file.ts';
import type { WalRecord } from '../../wal/wal-record.ts';
import type { Wal } from '../../wal/wal.ts';
import { splitWrites } from '../../wal/write-parts.ts';
import type { DiskHealth } from './disk-health.ts';

export interface LogWriterOptions {
  readonly wal: Wal;
  readonly snapshots: SnapshotStore;
  readonly logger: Logger;
  readonly health: DiskHealth;
  /** Called for each ready, in order, when it and all before it are durable. */
  readonly onDurable: (ready: Ready) => void;
  readonly onError: (error: unknown) => void;
}

/** Large batches are written in parts of this size, so that heartbeats are not delayed. */
const PART_BYTES = 1024 * 1024;
/** A slower write logs a warning. */
const SLOW_WRITE_MS = 500;
/** The retry interval for a write to a full disk. */
const FULL_RETRY_MS = 250;

/** Persists `Ready`s in order, with group commit: those that arrive during a write are combined into the next one. */
export class LogWriter {
  readonly #options: LogWriterOptions;
  #queue: Ready[] = [];
  #isWriting = false;
  #isStopped = false;
  /** A hard state that needs no fsync. It is included in the next write. */
  #lazyHardState: HardState | undefined;
  #idle: (() => void)[] = [];
  #writeCount = 0;

  constructor(options: LogWriterOptions) {
    this.#options = options;
  }

  /** The number of writes so far, each with one fdatasync. */
  get writeCount(): number {
    return this.#writeCount;
  }

  add(ready: Ready): void {
    if (this.#isStopped) {
      return;
    }
    if (!ready.mustSync && !this.#isWriting && this.#queue.length === 0) {
      this.#lazyHardState = ready.hardState ?? this.#lazyHardState;
      this.#options.onDurable(ready);
      return;
    }
    this.#queue.push(ready);
    if (!this.#isWriting) {
      this.#isWriting = true;
      this.#run().catch((error: unknown) => {
        this.#isStopped = true;
        this.#options.onError(error);
      });
    }
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      const batch = this.#queue;
      this.#queue = [];
      if (batch.some((ready) => ready.mustSync)) {
        if (!(await this.#writeWithRetry(batch))) {
          break;
        }
      } else {
        const last = batch.findLast((ready) => ready.hardState !== undefined);
        this.#lazyHardState = last?.hardState ?? this.#lazyHardState;
      }
      for (const ready of batch) {
        this.#options.onDurable(ready);
      }
    }
    this.#isWriting = false;
    const idle = this.#idle;
    this.#idle = [];
    for (const resolve of idle) {
      resolve();
    }
  }

  /**
   * Retries while the disk is full, because nothing later may be acknowledged before this write. Any other error is
   * fatal. Returns false if the writer was stopped first.
   */
  async #writeWithRetry(batch: readonly Ready[]): Promise<boolean> {
    for (;;) {
      try {
        await this.#write(batch);
        return true;
      } catch (error) {
        if (!isDiskFull(error)) {
          throw error;
        }
        this.#options.health.onNoSpace();
      }
      if (this.#isStopped) {
        return false;
      }
      await setTimeout(FULL_RETRY_MS);
    }
  }

  async #write(batch: readonly Ready[]): Promise<void> {
    let startedMs = this.#begin();
    for (const { snapshot } of batch) {
      if (snapshot !== undefined) {
        // Save the snapshot first: once the log is reset, it is unusable without that file.
        await this.#options.snapshots.save(snapshot);
      }
    }
    const [first = [], ...others] = splitWrites(this.#recordsOf(batch), PART_BYTES);
    await this.#options.wal.write(first);
    this.#end(startedMs);
    for (const records of others) {
      startedMs = this.#begin();
      await this.#options.wal.write(records);
      this.#end(startedMs);
    }
    this.#lazyHardState = undefined;
  }

  #begin(): number {
    const nowMs = performance.now();
    this.#options.health.onWriteStart(nowMs);
    return nowMs;
  }

  #end(startedMs: number): void {
    const nowMs = performance.now();
    this.#options.health.onWriteDone(nowMs);
    this.#writeCount += 1;
    const durMs = Math.round(nowMs - startedMs);
    if (durMs > SLOW_WRITE_MS) {
      this.#options.logger.warn({ durMs }, 'slow write to the Raft log');
    }
  }

  #recordsOf(batch: readonly Ready[]): readonly WalRecord[] {
    const records: WalRecord[] = [];
    if (this.#lazyHardState !== undefined) {
      records.push({ kind: 'append', position: undefined, entries: [], hardState: this.#lazyHardState });
    }
    for (const { snapshot, entries, hardState } of batch) {
      if (snapshot !== undefined) {
        const { logIndex, term } = snapshot.meta;
        records.push({ kind: 'reset', position: { logIndex, term }, entries, hardState });
      } else if (entries.length > 0 || hardState !== undefined) {
        records.push({ kind: 'append', position: undefined, entries, hardState });
      }
    }
    assert(records.length > 0, 'a write was asked for and there is nothing to write');
    return records;
  }

  /** Stops accepting work and waits for the write in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#isWriting) {
      await new Promise<void>((resolve) => {
        this.#idle.push(resolve);
      });
    }
  }
}
