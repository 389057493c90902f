import { createHash } from 'node:crypto';
import { renameSync, rmSync } from 'node:fs';
import { mkdir, open, readFile, readdir, rename, rm, type FileHandle } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { Mutex, limitConcurrency } from '@skep/io/concurrency';
import { moveAside, removeTreeSync, syncDirectory, writeFileAtomically } from '@skep/io/fs';
import { syncFilesystem } from '@skep/io/syscalls';
import { SwarmError, defined } from '@skep/kernel';
import { z } from 'zod';
import { isDigest, type Digest } from '../../core/digest.ts';
import type { ArchivePool } from '../archive/archive-pool.ts';
import { describeDiskError } from '../archive/no-space.ts';
import { DiskSync } from './disk-sync.ts';

const LAYER_ID_DIGITS = 12;

const recordSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{12,64}$/),
  chainId: z.string().refine((text) => isDigest(text)),
  diffId: z.string().refine((text) => isDigest(text)),
  parent: z
    .string()
    .nullable()
    .transform((text) => text ?? undefined),
  sizeBytes: z.int().nonnegative(),
});

export interface UnpackedLayer {
  /** The directory name. It is short because mount options are limited to 4 KiB. */
  readonly id: string;
  /** Identifies the layer together with all layers below it (OCI image spec, ChainID). */
  readonly chainId: Digest;
  readonly diffId: Digest;
  /** The chain ID of the parent layer. Undefined for a base layer. */
  readonly parent: Digest | undefined;
  readonly sizeBytes: number;
}

/** Returns the chain ID of each layer, base layer first (OCI image spec, config: Layer ChainID). */
export function chainIds(diffIds: readonly Digest[]): readonly Digest[] {
  const chains: Digest[] = [];
  for (const diffId of diffIds) {
    const parent = chains.at(-1);
    const chain =
      parent === undefined
        ? diffId
        : `sha256:${createHash('sha256').update(`${parent} ${diffId}`).digest('hex')}`;
    chains.push(chain);
  }
  return chains;
}

export interface LayerArchive {
  readonly archivePath: string;
  readonly diffId: Digest;
  readonly onProgress?: (archiveBytes: number) => void;
  /** Receives the extended attributes that the file system does not support. */
  readonly onLostXattrs?: (names: readonly string[]) => void;
  readonly signal?: AbortSignal | undefined;
}

interface UnpackWork {
  readonly chainId: Digest;
  readonly diffId: Digest;
  readonly archive: LayerArchive;
  readonly below: Promise<UnpackedLayer | undefined>;
}

/**
 * Stores unpacked layers by chain ID. A layer is unpacked in a temporary directory, synced, renamed, and only then
 * recorded. A directory without a record is garbage.
 */
export class LayerStore {
  /** Syncs the file system that holds layers and blobs. */
  readonly disk: DiskSync;
  /** Kept open, so that syncfs(2) reports every write error since the store was opened. */
  readonly #rootHandle: FileHandle;
  readonly #root: string;
  readonly #pool: ArchivePool;
  readonly #layers: Map<Digest, UnpackedLayer>;
  /** Unpacking is CPU-bound, and each additional thread has a startup cost. */
  readonly #limitUnpacking = limitConcurrency(availableParallelism());
  readonly #unpacking = new Map<string, Promise<void>>();
  /** Adopted layers that have no record yet. */
  readonly #unrecorded = new Set<UnpackedLayer>();
  readonly #flushing = new Mutex();
  #temporaryCount = 0;

  private constructor(
    root: string,
    rootHandle: FileHandle,
    pool: ArchivePool,
    layers: Map<Digest, UnpackedLayer>,
  ) {
    this.#root = root;
    this.#rootHandle = rootHandle;
    this.disk = new DiskSync(() => syncFilesystem(rootHandle.fd));
    this.#pool = pool;
    this.#layers = layers;
  }

  /** Opens the store in the directory `root`, and cleans up after interrupted unpacks. */
  static async open(root: string, pool: ArchivePool): Promise<LayerStore> {
    for (const directory of ['l', 'records', 'incoming']) {
      await mkdir(join(root, directory), { recursive: true, mode: 0o700 });
    }
    const layers = new Map<Digest, UnpackedLayer>();
    for (const name of await readdir(join(root, 'records'))) {
      const record = await readRecord(join(root, 'records', name));
      if (record !== undefined) {
        layers.set(record.chainId, record);
      }
    }
    const store = new LayerStore(root, await open(root, 'r'), pool, layers);
    await store.#removeLeftovers();
    return store;
  }

  async close(): Promise<void> {
    await this.disk.idle();
    await this.#rootHandle.close();
  }

  directory(layer: UnpackedLayer): string {
    return join(this.#root, 'l', layer.id);
  }

  get(chainId: Digest): UnpackedLayer | undefined {
    return this.#layers.get(chainId);
  }

  list(): readonly UnpackedLayer[] {
    return [...this.#layers.values()];
  }

  /** Returns the layers of an image, base layer first, or undefined if one is not unpacked. */
  chain(diffIds: readonly Digest[]): readonly UnpackedLayer[] | undefined {
    const layers = chainIds(diffIds).map((chainId) => this.#layers.get(chainId));
    return layers.every((layer) => layer !== undefined) ? layers : undefined;
  }

  /**
   * Unpacks the missing layers of an image in parallel as their archives arrive, and commits them in order. After a
   * failure it calls `onFailure`, which should cancel the others, and waits for all of them to settle.
   */
  async unpackAll(
    diffIds: readonly Digest[],
    archives: readonly (() => Promise<LayerArchive>)[],
    onReady: (index: number) => void = () => undefined,
    onFailure: (error: unknown) => void = () => undefined,
  ): Promise<readonly UnpackedLayer[]> {
    const chains = chainIds(diffIds);
    let previous: Promise<UnpackedLayer | undefined> = Promise.resolve(undefined);
    const results = chains.map((chainId, index) => {
      const below = previous;
      const diffId = diffIds[index] ?? '';
      const result = (async (): Promise<UnpackedLayer> => {
        const existing = this.#layers.get(chainId);
        if (existing !== undefined) {
          return existing;
        }
        const archive = await (archives[index] ?? missingArchive)();
        return this.#unpackOne({ chainId, diffId, archive, below });
      })().then((layer) => {
        onReady(index);
        return layer;
      });
      // `Promise.all` below reports the failure. Avoid an unhandled rejection for later layers.
      result.catch(() => undefined);
      previous = result;
      return result;
    });
    try {
      return await Promise.all(results);
    } catch (error: unknown) {
      onFailure(error);
      await Promise.allSettled(results);
      throw error;
    }
  }

  /**
   * Moves the upper directory of an unmounted overlay into the store, as the top layer of `diffIds`. The layer can be
   * used at once, but survives a crash only after {@link flush}.
   */
  async adopt(directory: string, diffIds: readonly Digest[], sizeBytes: number): Promise<void> {
    const [chainId = '', parent] = chainIds(diffIds).toReversed();
    while (this.#unpacking.has(chainId)) {
      await this.#unpacking.get(chainId)?.catch(() => undefined);
    }
    let layer = this.#layers.get(chainId);
    if (layer === undefined) {
      layer = { id: this.#newLayerId(chainId), chainId, diffId: diffIds.at(-1) ?? '', parent, sizeBytes };
      removeTreeSync(this.directory(layer));
      renameSync(directory, this.directory(layer));
      this.#layers.set(chainId, layer);
    }
    // Also for a known layer, because its blob may be new.
    this.#unrecorded.add({ ...layer });
  }

  /** Makes the adopted layers and their blobs durable, with one sync for all of them. */
  flush(): Promise<void> {
    return this.#flushing.run(async () => {
      const layers = [...this.#unrecorded];
      if (layers.length > 0) {
        await this.disk.sync();
        const present = layers.filter(({ chainId }) => this.#layers.has(chainId));
        await Promise.all(present.map((layer) => this.#writeRecord(layer)));
        layers.forEach((layer) => this.#unrecorded.delete(layer));
      }
    });
  }

  /** Removes a layer. The caller must ensure that no image or container uses it. */
  async remove(chainId: Digest): Promise<void> {
    const layer = this.#layers.get(chainId);
    if (layer === undefined) {
      return;
    }
    // Synchronous up to the rename, so that a concurrent pull can unpack the layer again under the same name.
    this.#layers.delete(chainId);
    const trash = this.#temporaryPath();
    rmSync(this.#recordPath(chainId), { force: true });
    moveAside(this.directory(layer), trash);
    await rm(trash, { recursive: true, force: true });
  }

  async #unpackOne(work: UnpackWork): Promise<UnpackedLayer> {
    const { chainId } = work;
    const running = this.#unpacking.get(chainId);
    // A build may have added the layer while its archive was downloaded.
    if (running === undefined && !this.#layers.has(chainId)) {
      const promise = this.#unpackNew(work)
        .catch((error: unknown) => {
          throw describeDiskError(error, `layer ${work.diffId}`);
        })
        .finally(() => this.#unpacking.delete(chainId));
      this.#unpacking.set(chainId, promise);
      await promise;
    } else {
      await running;
    }
    const layer = this.#layers.get(chainId);
    if (layer === undefined) {
      throw new SwarmError('internal', `layer ${chainId} was removed during extraction`);
    }
    return layer;
  }

  async #unpackNew(work: UnpackWork): Promise<void> {
    const { chainId, diffId, archive, below } = work;
    const incoming = this.#temporaryPath();
    await mkdir(incoming, { mode: 0o755 });
    try {
      const { archivePath, onProgress, signal } = archive;
      const unpacked = await this.#limitUnpacking(() =>
        this.#pool.unpack(
          { kind: 'unpack', root: incoming, directory: '', archivePath, asLayer: true },
          defined({ onProgress, signal }),
        ),
      );
      if (unpacked.diffId !== diffId) {
        throw new SwarmError(
          'data_loss',
          `layer ${diffId} has a different digest after extraction (${unpacked.diffId})`,
          {
            temporary: false,
          },
        );
      }
      if (unpacked.lostXattrs.length > 0) {
        archive.onLostXattrs?.(unpacked.lostXattrs);
      }
      // A recorded layer is never verified again, so it must be durable first.
      const [parent] = await Promise.all([below, this.disk.sync()]);
      await this.#inheritDirectories(incoming, unpacked.impliedDirectories, parent);
      await this.#commit(incoming, {
        id: this.#newLayerId(chainId),
        chainId,
        diffId,
        parent: parent?.chainId,
        sizeBytes: unpacked.sizeBytes,
      });
    } finally {
      await rm(incoming, { recursive: true, force: true });
    }
  }

  /**
   * Copies the metadata of implied directories from the lower layers, because overlayfs shows the owner and mode of the
   * topmost directory.
   */
  async #inheritDirectories(
    root: string,
    implied: readonly string[],
    parent: UnpackedLayer | undefined,
  ): Promise<void> {
    let missing = implied;
    for (let layer = parent; layer !== undefined && missing.length > 0; layer = this.#parentOf(layer)) {
      const stats = await this.#pool.stat({ kind: 'stat', root: this.directory(layer), paths: missing });
      const directories = missing.flatMap((path, index) => {
        const stat = stats[index];
        return stat !== undefined && (stat.mode & 0o170000) === 0o040000
          ? [{ path, mode: stat.mode, uid: stat.uid, gid: stat.gid, modifiedAtMs: stat.modifiedAtMs }]
          : [];
      });
      if (directories.length > 0) {
        await this.#pool.adjust({ kind: 'adjust', root, directories });
      }
      const found = new Set(directories.map((entry) => entry.path));
      missing = missing.filter((path) => !found.has(path));
    }
  }

  #parentOf(layer: UnpackedLayer): UnpackedLayer | undefined {
    return layer.parent === undefined ? undefined : this.#layers.get(layer.parent);
  }

  async #commit(incoming: string, layer: UnpackedLayer): Promise<void> {
    const target = this.directory(layer);
    await rm(target, { recursive: true, force: true });
    await rename(incoming, target);
    await syncDirectory(join(this.#root, 'l'));
    await this.#writeRecord(layer);
    this.#layers.set(layer.chainId, layer);
  }

  #writeRecord(layer: UnpackedLayer): Promise<void> {
    const record = { ...layer, parent: layer.parent ?? null };
    return writeFileAtomically(this.#recordPath(layer.chainId), JSON.stringify(record));
  }

  #newLayerId(chainId: Digest): string {
    const hex = chainId.slice(chainId.indexOf(':') + 1);
    const usedIds = new Set([...this.#layers.values()].map((layer) => layer.id));
    const short = hex.slice(0, LAYER_ID_DIGITS);
    return usedIds.has(short) ? hex : short;
  }

  #temporaryPath(): string {
    this.#temporaryCount += 1;
    return join(this.#root, 'incoming', `${String(process.pid)}-${String(this.#temporaryCount)}`);
  }

  #recordPath(chainId: Digest): string {
    return join(this.#root, 'records', `${chainId.slice(chainId.indexOf(':') + 1)}.json`);
  }

  async #removeLeftovers(): Promise<void> {
    const existing = new Set([...this.#layers.values()].map((layer) => layer.id));
    for (const name of await readdir(join(this.#root, 'l'))) {
      if (!existing.has(name)) {
        await rm(join(this.#root, 'l', name), { recursive: true, force: true });
      }
    }
    const present = new Set(await readdir(join(this.#root, 'l')));
    for (const layer of [...this.#layers.values()].filter((each) => !present.has(each.id))) {
      this.#layers.delete(layer.chainId);
      await rm(this.#recordPath(layer.chainId), { force: true });
    }
    for (const name of await readdir(join(this.#root, 'incoming'))) {
      await rm(join(this.#root, 'incoming', name), { recursive: true, force: true });
    }
  }
}

function missingArchive(): Promise<LayerArchive> {
  return Promise.reject(
    new SwarmError('invalid_argument', 'the image has fewer layers than its configuration lists'),
  );
}

async function readRecord(path: string): Promise<UnpackedLayer | undefined> {
  if (!path.endsWith('.json')) {
    await rm(path, { force: true });
    return undefined;
  }
  try {
    return recordSchema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch (error: unknown) {
    if (error instanceof SyntaxError || error instanceof z.ZodError) {
      await rm(path, { force: true });
      return undefined;
    }
    throw error;
  }
}
