import { randomBytes } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';

import { writeFileAtomically } from '@skep/io/fs';
import { resolvesWithin } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';
import type { HostResponse, VolumeRequest, VolumeStreamOpen } from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';
import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import {
  isStaged,
  stagingPaths,
  type StagingPaths,
  type TransferredVolume,
} from '../../engine/volume/local/volume-layout.ts';
import { sourceNode } from '../../images/node-identity.ts';
import type { ApplyProgress } from '../sync/sync-job.ts';
import type { TreeSync } from '../sync/tree-sync.ts';
import { TransferClient } from './transfer-client.ts';
import {
  CATALOG_PART_BYTES,
  HEADERS,
  KEY_BYTES,
  STATUS_OTHER_BASE,
  decodeError,
} from './transfer-protocol.ts';
import { flush, keyOf, markComplete, markIncomplete, type TransferStore } from './transfer-store.ts';

const RESPONSE_MS = 800;

type PullRequest = Extract<VolumeRequest, { readonly ask: 'pullVolume' }>;
export type StageRequest = Extract<VolumeStreamOpen, { readonly kind: 'stageVolume' }>;

interface Progress {
  bytes: number;
  totalBytes: number | undefined;
}

interface Pass {
  readonly request: PullRequest;
  readonly progress: Progress;
  readonly done: Promise<void>;
}

interface PassContext {
  readonly client: TransferClient;
  readonly paths: StagingPaths;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

export interface TargetPorts {
  readonly volumes: Pick<LocalVolumes, 'unpackInto' | 'directories' | 'sets' | 'members' | 'root'>;
  readonly store: TransferStore;
  readonly sync: Pick<TreeSync, 'scan' | 'apply' | 'catalogDigest'>;
  readonly identity: () => Promise<NodeTls>;
}

/** The target of moves and restores: builds the staged copy of a volume. */
export class TransferTarget {
  readonly #ports: TargetPorts;
  /** The latest pass of each volume. */
  readonly #passes = new Map<string, Pass>();

  constructor(ports: TargetPorts) {
    this.#ports = ports;
  }

  /** Starts a pass or follows it. A failure is reported once; the next request starts the pass again. */
  async pull(request: PullRequest): Promise<HostResponse<'pullVolume'>> {
    const key = keyOf(request);
    const current = this.#passes.get(key);
    const pass = current?.request.passId === request.passId ? current : this.#begin(request, current);
    this.#passes.set(key, pass);
    try {
      const isDone = await resolvesWithin(pass.done, RESPONSE_MS);
      return { isDone, ...pass.progress };
    } catch (error) {
      if (this.#passes.get(key) === pass) {
        this.#passes.delete(key);
      }
      throw error;
    }
  }

  /** Replaces the staged copy with the content of a backup. */
  async stage(request: StageRequest, input: Readable): Promise<void> {
    const { sync, volumes } = this.#ports;
    await this.#replaceJob(request, async (paths, signal) => {
      await markIncomplete(paths);
      await rm(paths.catalog, { force: true });
      await rm(paths.data, { recursive: true, force: true });
      await mkdir(paths.data, { mode: 0o755 });
      signal.throwIfAborted();
      if (input.destroyed) {
        throw new SwarmError('unavailable', 'the manager stopped sending the backup');
      }
      signal.addEventListener('abort', () => input.destroy(signal.reason as Error));
      await (request.format === 'tar'
        ? volumes.unpackInto(paths.data, input)
        : sync.apply({ root: paths.data, signal }, input));
      await markComplete(paths);
    });
  }

  forget(transferId: string): void {
    for (const [key, { request }] of this.#passes) {
      if (request.transferId === transferId) {
        this.#passes.delete(key);
      }
    }
  }

  #replaceJob(
    id: TransferredVolume & Pick<PullRequest, 'setId'>,
    work: (paths: StagingPaths, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const { store, volumes } = this.#ports;
    return store.replaceJob(id, async (_paths, signal) => {
      if (id.setId !== undefined) {
        // A conversion that cannot succeed fails before its tasks stop.
        await volumes.members.plan(id.volume);
      }
      if (!(await volumes.sets.prepareStaging(id)) && isDataDirectory(id.volume)) {
        await volumes.directories.prepareStaging(id);
      }
      await work(stagingPaths(volumes.root, id), signal);
    });
  }

  #begin(request: PullRequest, former: Pass | undefined): Pass {
    const progress: Progress = { bytes: 0, totalBytes: former?.progress.totalBytes };
    const done = this.#replaceJob(request, async (paths, aborted) => {
      const node = sourceNode(request.from, await this.#ports.identity(), () => Date.now());
      const ended = new AbortController();
      const signal = AbortSignal.any([aborted, ended.signal]);
      const client = new TransferClient(
        node,
        { ...request, volume: request.sourceVolume ?? request.volume },
        signal,
      );
      try {
        await this.#runPass({ client, paths, progress, signal });
      } finally {
        ended.abort();
      }
    });
    return { request, progress, done };
  }

  async #runPass(pass: PassContext): Promise<void> {
    const { client, paths, signal } = pass;
    const { sync } = this.#ports;
    const isCatalogCurrent = isStaged(paths) && existsSync(paths.catalog);
    await markIncomplete(paths);
    await mkdir(paths.data, { recursive: true, mode: 0o755 });
    const key = await ensureKey(paths);
    const scan = async (): Promise<string> =>
      (await sync.scan({ root: paths.data, catalogPath: paths.catalog, key, signal })).digest;
    const base = await (isCatalogCurrent ? sync.catalogDigest(paths.catalog) : scan());
    const changes = await requestChanges(client, { paths, base, key });
    const expected = await this.#apply(pass, changes);
    // A scan has verified the base already. The final pass scans even an unchanged copy.
    const isVerified = expected === base && changes.headers[HEADERS.live] === 'true';
    // The disk writes while the CPU verifies.
    const [digest] = await Promise.all([isVerified ? base : scan(), flush(paths)]);
    if (digest !== expected) {
      throw new SwarmError('unavailable', 'the copy differs from what the source node sent');
    }
    signal.throwIfAborted();
    await markComplete(paths);
  }

  /** Returns the digest of the source's tree. */
  async #apply({ client, paths, progress, signal }: PassContext, changes: IncomingMessage): Promise<string> {
    const onProgress = ({ bytes, totalBytes = progress.totalBytes }: ApplyProgress): void => {
      Object.assign(progress, { bytes, totalBytes });
    };
    let broken: Error | undefined;
    changes.socket.once('error', (error) => (broken ??= error));
    // `apply` destroys its input when it fails, which is not a connection error.
    changes.socket.once(
      'end',
      () => (broken ??= changes.complete ? undefined : new Error('closed by the peer')),
    );
    try {
      return (await this.#ports.sync.apply({ root: paths.data, onProgress, signal }, changes)).digest;
    } catch (error) {
      const sourceError = decodeError(changes.trailers[HEADERS.error]);
      throw sourceError ?? (broken === undefined ? error : client.connectionError(broken));
    }
  }
}

async function ensureKey({ key: path }: StagingPaths): Promise<Buffer> {
  if (!existsSync(path)) {
    await writeFileAtomically(path, randomBytes(KEY_BYTES).toString('hex'));
  }
  return Buffer.from(await readFile(path, 'utf8'), 'hex');
}

/** If the source has another base, for example after a crash of either node, it gets the catalog of the staged copy. */
async function requestChanges(
  client: TransferClient,
  { paths, base, key }: { readonly paths: StagingPaths; readonly base: string; readonly key: Buffer },
): Promise<IncomingMessage> {
  const headers = { [HEADERS.base]: base, [HEADERS.key]: key.toString('hex') };
  const first = await client.request({ method: 'GET', resource: 'changes', headers });
  if (first.statusCode !== STATUS_OTHER_BASE) {
    return first;
  }
  first.resume();
  let offset = 0;
  const parts = createReadStream(paths.catalog, { highWaterMark: CATALOG_PART_BYTES });
  for await (const body of parts as AsyncIterable<Buffer>) {
    const part = { [HEADERS.offset]: offset, 'content-length': body.length };
    (await client.request({ method: 'PUT', resource: 'catalog', headers: part, body })).resume();
    offset += body.length;
  }
  const second = await client.request({ method: 'GET', resource: 'changes', headers });
  if (second.statusCode === STATUS_OTHER_BASE) {
    // The next pass scans the staged copy from scratch.
    await rm(paths.catalog, { force: true });
    throw new SwarmError('unavailable', 'the source node did not accept the catalog of the staged copy');
  }
  return second;
}
