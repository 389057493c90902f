import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { addAbortSignal, type Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import type { Logger } from 'pino';

import { isDiskFull } from '@skep/io/fs';
import { SwarmError, errorMessage, isSwarmError, present } from '@skep/kernel';
import type { DataClock, Labels } from '@skep/model';
import {
  TreeRecordReader,
  encodeTreeRecord,
  type BackupHooks,
  type TreeRecord,
  type VolumeStreamOpen,
} from '@skep/wire';

import { DiskSpaceGuard, noSpace } from './disk-space.ts';
import { KnownChunks } from './known-chunks.ts';
import { RecordOutput, THREAD_CHUNK_BYTES } from './record-output.ts';
import { producedStream, release } from './streams.ts';
import type { TreeSync } from './tree-sync.ts';

const EXTRA_PASSES_MAX = 3;
/** After a live pass this short, another one would not shorten the freeze much. */
const SHORT_PASS_MS = 1000;
const KEEPALIVE_MS = 2000;
const TEMPORARY_FILES = 'the temporary files of the backup';

interface SnapshotSource {
  readonly root: string;
  readonly labels: Labels;
  readonly dataId: string;
  readonly clock?: DataClock | undefined;
}

/** Read-only copies of volumes, all of the same instant. */
export interface InstantCopy {
  readonly rootOf: (name: string) => string;
  readonly release: () => Promise<void>;
}

/** What a snapshot needs from the agent. */
export interface SnapshotPorts {
  readonly sync: TreeSync;
  /** For temporary files. Reflinks work only if it is on the file system of the volumes. */
  readonly tempDir: string;
  readonly log: Pick<Logger, 'warn'>;
  readonly volume: (name: string) => Promise<SnapshotSource>;
  /** Copies all volumes of the request. If it is present, nothing is frozen. */
  readonly copyInstantly?: (() => Promise<InstantCopy>) | undefined;
  /** Runs a command in a container. Rejects if it fails or times out. */
  readonly runHook: (container: string, command: string[], timeoutMs: number) => Promise<void>;
  /** Runs `work` while the containers that use the volumes are frozen. Aborts the signal after `timeoutMs`. */
  readonly whileFrozen: <T>(
    names: string[],
    timeoutMs: number,
    work: (signal: AbortSignal) => Promise<T>,
  ) => Promise<{ value: T; frozenMs: number }>;
}

type SnapshotRequest = Omit<Extract<VolumeStreamOpen, { kind: 'snapshotVolumes' }>, 'kind'>;

interface Volume extends SnapshotSource {
  readonly name: string;
  readonly key: Uint8Array;
  readonly catalogPath: string;
  readonly spoolPath: string;
  readonly cloneDir: string;
}

interface SnapshotContext {
  readonly directory: string;
  readonly known: KnownChunks;
  readonly output: Writable;
  readonly signal: AbortSignal;
}

/**
 * Returns the tree records of volumes as they were at one instant, without the chunks in `knownHashes`.
 * Live passes send most of the data. The last pass runs while the containers are frozen and writes to a local spool
 * file, so the length of the freeze does not depend on the receiver.
 */
export function snapshotVolumes(
  ports: SnapshotPorts,
  request: SnapshotRequest,
  knownHashes: Readable,
  signal: AbortSignal,
): Readable {
  // An error before the first read must not be unhandled. The read reports it.
  knownHashes.on('error', () => undefined);
  return producedStream(async (output, destroyed) => {
    const stopped = AbortSignal.any([signal, destroyed]);
    const keepalive = setInterval(() => {
      if (output.writable && !output.writableNeedDrain) {
        output.write(encodeTreeRecord({ type: 'progress', totalBytes: 0 }));
      }
    }, KEEPALIVE_MS);
    let directory: string | undefined;
    let known: KnownChunks | undefined;
    try {
      await mkdir(ports.tempDir, { recursive: true, mode: 0o700 });
      directory = await mkdtemp(join(ports.tempDir, 'snapshot-'));
      known = new KnownChunks(join(directory, 'chunks.db'));
      await known.load(addAbortSignal(stopped, knownHashes));
      await new Snapshot(ports, request, { directory, known, output, signal: stopped }).run();
    } catch (error: unknown) {
      if (stopped.aborted) {
        throw isSwarmError(stopped.reason)
          ? stopped.reason
          : new SwarmError('cancelled', 'the snapshot was cancelled');
      }
      throw isDiskFull(error) ? noSpace(TEMPORARY_FILES, errorMessage(error)) : error;
    } finally {
      clearInterval(keepalive);
      known?.close();
      if (directory !== undefined) {
        await rm(directory, { recursive: true, force: true });
      }
    }
    output.write(encodeTreeRecord({ type: 'end', digest: '' }));
  });
}

class Snapshot {
  readonly #ports: SnapshotPorts;
  readonly #request: SnapshotRequest;
  readonly #context: SnapshotContext;
  readonly #volumes: Volume[] = [];
  readonly #records = new RecordOutput();
  /** The last stream of the frozen pass. After a timeout its thread can outlast the freeze. */
  #capture: Readable | undefined;

  constructor(ports: SnapshotPorts, request: SnapshotRequest, context: SnapshotContext) {
    this.#ports = ports;
    this.#request = request;
    this.#context = context;
  }

  async run(): Promise<void> {
    for (const name of new Set(this.#request.volumes)) {
      const prefix = join(this.#context.directory, String(this.#volumes.length));
      const paths = {
        catalogPath: `${prefix}.catalog`,
        spoolPath: `${prefix}.spool`,
        cloneDir: `${prefix}.clones`,
      };
      await mkdir(paths.cloneDir);
      const { root, labels, dataId, clock } = await this.#ports.volume(name);
      this.#volumes.push({ root, labels, dataId, clock, name, key: randomBytes(16), ...paths });
    }
    const { copyInstantly } = this.#ports;
    await (copyInstantly === undefined ? this.#sendWithFreeze() : this.#sendCopy(copyInstantly));
    this.#records.flush();
    await this.#send();
  }

  async #sendCopy(copyInstantly: () => Promise<InstantCopy>): Promise<void> {
    const copies: InstantCopy[] = [];
    try {
      await this.#betweenHooks(async () => void copies.push(await copyInstantly()));
      for (const volume of this.#volumes) {
        const root = present(copies[0], 'the copy of the volumes').rootOf(volume.name);
        await this.#forward(volume, this.#ports.sync.diff({ ...volume, root }));
        this.#summarize(volume, 0);
      }
    } finally {
      await copies[0]?.release();
    }
  }

  async #sendWithFreeze(): Promise<void> {
    let isShort = (await this.#livePass()) && this.#request.hooks.every((hook) => hook.before === undefined);
    let frozenMs = 0;
    await this.#betweenHooks(async () => {
      for (let pass = 0; pass < EXTRA_PASSES_MAX && !isShort; pass += 1) {
        isShort = await this.#livePass();
      }
      frozenMs = await this.#frozenPass();
    });
    for (const volume of this.#volumes) {
      await this.#forward(volume, createReadStream(volume.spoolPath, { highWaterMark: THREAD_CHUNK_BYTES }));
      await rm(volume.spoolPath);
      await this.#forward(volume, this.#ports.sync.readClones(volume));
      this.#summarize(volume, frozenMs);
    }
  }

  #summarize({ labels, dataId, clock }: Volume, frozenMs: number): void {
    this.#records.add({ type: 'summary', summary: { labels, dataId, clock, frozenMs } });
  }

  /** Runs every `after` hook whatever fails, and throws the first error. */
  async #betweenHooks(work: () => Promise<void>): Promise<void> {
    const { hooks } = this.#request;
    const errors: unknown[] = [];
    this.#context.signal.throwIfAborted();
    try {
      for (const hook of hooks) {
        this.#context.signal.throwIfAborted();
        await this.#runHook(hook, hook.before);
      }
      await work();
    } catch (error: unknown) {
      errors.push(error);
    }
    for (const hook of hooks) {
      await this.#runHook(hook, hook.after).catch((error: unknown) => {
        this.#ports.log.warn(
          { container: hook.container, error: errorMessage(error) },
          'backup after hook failed',
        );
        errors.push(error);
      });
    }
    if (this.#capture !== undefined) {
      await release(this.#capture);
    }
    if (errors.length > 0) {
      throw errors[0];
    }
  }

  async #runHook(hook: BackupHooks, command: string[] | undefined): Promise<void> {
    if (command !== undefined) {
      await this.#ports.runHook(hook.container, command, hook.timeoutMs);
    }
  }

  /** Sends the changes of all volumes, and returns whether that was quick. */
  async #livePass(): Promise<boolean> {
    const startedAt = performance.now();
    for (const volume of this.#volumes) {
      await this.#forward(volume, this.#ports.sync.diff(volume));
    }
    return performance.now() - startedAt < SHORT_PASS_MS;
  }

  async #frozenPass(): Promise<number> {
    const space = new DiskSpaceGuard(this.#context.directory, TEMPORARY_FILES);
    async function* checkSpace(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      for await (const chunk of chunks) {
        space.consume(chunk.length);
        yield chunk;
      }
    }
    const names = this.#volumes.map(({ name }) => name);
    this.#context.signal.throwIfAborted();
    const { frozenMs } = await this.#ports.whileFrozen(
      names,
      this.#request.freezeTimeoutMs,
      async (timeout) => {
        const signal = AbortSignal.any([timeout, this.#context.signal]);
        try {
          for (const volume of this.#volumes) {
            signal.throwIfAborted();
            this.#capture = this.#ports.sync.capture(volume);
            await pipeline(this.#capture, checkSpace, (chunks) => writeFile(volume.spoolPath, chunks), {
              signal,
            });
          }
          // The containers may have been thawed before the last read.
          signal.throwIfAborted();
        } catch (error: unknown) {
          throw timeout.aborted ? timeout.reason : error;
        }
      },
    );
    return frozenMs;
  }

  /** Sends the records of one pass over a volume, deduplicated. */
  async #forward(volume: Volume, source: Readable): Promise<void> {
    const reader = new TreeRecordReader();
    let isComplete = false;
    this.#records.add({ type: 'volume', name: volume.name });
    try {
      for await (const bytes of addAbortSignal(this.#context.signal, source) as AsyncIterable<Buffer>) {
        for (const record of reader.push(bytes)) {
          isComplete = record.type === 'end';
          this.#add(record);
        }
        await this.#send();
      }
    } finally {
      await release(source);
    }
    if (!isComplete) {
      throw new SwarmError('data_loss', `the snapshot of volume ${volume.name} is incomplete`);
    }
  }

  #add(record: TreeRecord): void {
    if (record.type === 'data') {
      for (const chunk of this.#context.known.deduplicate(record.offset, record.bytes)) {
        this.#records.add(chunk);
      }
    } else if (record.type !== 'end' && record.type !== 'progress') {
      this.#records.add(record);
    }
  }

  /** Chunks hold whole records, so keepalives can be written between them. */
  async #send(): Promise<void> {
    const { output, signal } = this.#context;
    for (const chunk of this.#records.chunks.splice(0)) {
      if (!output.write(chunk)) {
        await once(output, 'drain', { signal });
      }
    }
  }
}
