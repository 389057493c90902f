import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Mutex } from '@skep/io/concurrency';
import { readTextIfPresent, writeFileAtomically } from '@skep/io/fs';
import { WriteRetry } from '@skep/io/write-retry';
import { SwarmError, unwrap } from '@skep/kernel';
import type { z } from 'zod';
import type { Digest } from '../../core/digest.ts';
import { parseImageConfig, type ImageConfig } from '../../core/image-config.ts';
import { parseManifest, type ImageManifest } from '../../core/manifest.ts';
import { layerCompression } from '../../core/push-format.ts';
import {
  familiarReference,
  formatReference,
  parseReference,
  parseReferenceParts,
  repositoryName,
} from '../../core/reference.ts';
import { ArchivePool } from '../archive/archive-pool.ts';
import { describeDiskError } from '../archive/no-space.ts';
import { ContentStore } from './content-store.ts';
import { fileSchema, withRepositories, type convertedLayerSchema } from './image-list.ts';
import { LayerStore, chainIds, type UnpackedLayer } from './layer-store.ts';
import { ReferenceTable, type ReferenceTarget } from './reference-table.ts';

const ID_PREFIX_PATTERN = /^(?:sha256:)?([0-9a-f]{1,64})$/;

/** An image in the local store. */
export interface StoredImage {
  /** Digest of the configuration: Docker's image id. */
  readonly id: Digest;
  readonly manifestDigest: Digest;
  readonly manifest: ImageManifest;
  readonly config: ImageConfig;
  readonly taggedAtMs: number;
  /** The repositories in which it has or had a name. */
  readonly repositories: readonly string[];
}

/** A full reference to assign to an image. */
export type ImageName = Omit<ReferenceTarget, 'imageId'> & { readonly name: string };

export function blobsOf({ id, manifestDigest, manifest }: StoredImage): readonly Digest[] {
  return [manifestDigest, id, ...manifest.layers.map(({ digest }) => digest)];
}

/** Returns the digests of an image's blobs, and the chain IDs of its layers. */
export function contentOf(image: StoredImage): readonly Digest[] {
  return [...blobsOf(image), ...chainIds(image.config.diffIds)];
}

/** The images of one host, with their references and unpacked layers. */
export class ImageStore {
  readonly content: ContentStore;
  readonly layers: LayerStore;
  readonly pool: ArchivePool;
  /**
   * Digests of the layers that pushes compressed, by layer and compression. Saved with the references. The blobs are
   * not kept.
   */
  readonly convertedLayers = new Map<string, z.infer<typeof convertedLayerSchema>>();
  readonly #file: string;
  readonly #images = new Map<Digest, StoredImage>();
  readonly #references = new ReferenceTable();
  readonly #usedAtMs = new Map<Digest, number>();
  readonly #anonymous = new Set<Digest>();
  /** Whether a time of use has changed since the last write. */
  #hasUnsavedUse = false;
  /** Reference counts of the blobs and layers that are protected from garbage collection. */
  readonly #pins = new Map<Digest, number>();
  #cached: () => readonly Digest[] = () => [];
  readonly #saving = new Mutex();
  readonly #retry = new WriteRetry();

  private constructor(parts: { content: ContentStore; layers: LayerStore; pool: ArchivePool; file: string }) {
    this.content = parts.content;
    this.layers = parts.layers;
    this.pool = parts.pool;
    this.#file = parts.file;
  }

  static async open(root: string, pool: ArchivePool = new ArchivePool()): Promise<ImageStore> {
    await mkdir(root, { recursive: true, mode: 0o700 });
    const content = await ContentStore.open(join(root, 'content'));
    const layers = await LayerStore.open(root, pool);
    const store = new ImageStore({ content, layers, pool, file: join(root, 'references.json') });
    await store.#load();
    return store;
  }

  /** Flushes pending writes and terminates the worker threads. */
  async close(): Promise<void> {
    if (this.#retry.isScheduled || this.#hasUnsavedUse) {
      await this.#write().catch(() => undefined);
    }
    this.#retry.cancel();
    await this.#saving.idle();
    await this.pool.close();
    await this.layers.close();
  }

  list(): readonly StoredImage[] {
    return [...this.#images.values()];
  }

  has(imageId: Digest): boolean {
    return this.#images.has(imageId);
  }

  /** Returns when an image was last added, tagged, pinned, released or marked as used. */
  usedAtMs(imageId: Digest): number {
    return this.#usedAtMs.get(imageId) ?? 0;
  }

  /** Ignores digests that are not image IDs. The time is stored with the next write, or by {@link saveUse}. */
  markUsed(imageId: Digest | undefined): void {
    if (imageId !== undefined && this.#images.has(imageId)) {
      this.#usedAtMs.set(imageId, Date.now());
      this.#hasUnsavedUse = true;
    }
  }

  /** Stores the times of use. Pinned images are in use now. */
  async saveUse(): Promise<void> {
    this.#pins.forEach((_count, digest) => this.markUsed(digest));
    if (this.#hasUnsavedUse) {
      await this.#retry.writeOrDefer(() => this.#write());
    }
  }

  /** Whether an image has never had a name, in contrast to one that has lost its tag to another image. */
  isAnonymous(imageId: Digest): boolean {
    return this.#anonymous.has(imageId);
  }

  /** Treats an image without a name like one that has lost its tag. */
  async clearAnonymous(imageId: Digest): Promise<void> {
    if (this.#anonymous.delete(imageId)) {
      await this.#save();
    }
  }

  /** Returns the full references of an image (`docker.io/library/busybox:latest`, `...@sha256:...`). */
  referencesOf(imageId: Digest): readonly string[] {
    return this.#references.namesOf(imageId);
  }

  /** Returns the digest references under which a registry has an image. */
  registryNamesOf(imageId: Digest): readonly string[] {
    return this.referencesOf(imageId).filter(
      (name) => name.includes('@') && this.#references.get(name)?.isLocal !== true,
    );
  }

  /**
   * Whether a push rewrites the manifest of this image. A service may be pinned to the local manifest, which no registry
   * can serve, even after a push.
   */
  hasLocalManifest({ id, manifest, manifestDigest }: StoredImage): boolean {
    return (
      !this.registryNamesOf(id).some((name) => name.endsWith(`@${manifestDigest}`)) &&
      (manifest.layers.some((layer) => layerCompression(layer) === 'none') ||
        this.referencesOf(id).some((name) => this.#references.get(name)?.pushFormat !== undefined))
    );
  }

  /** Whether a registry can serve an image under every digest that a service may be pinned to. */
  canPullAgain(imageId: Digest): boolean {
    const image = this.#images.get(imageId);
    return image !== undefined && this.registryNamesOf(imageId).length > 0 && !this.hasLocalManifest(image);
  }

  /** Returns the target of a full reference. */
  reference(name: string): ReferenceTarget | undefined {
    return this.#references.get(name);
  }

  /** Finds an image by reference, ID or ID prefix. Throws `invalid_argument` for an ambiguous prefix. */
  find(ref: string): StoredImage | undefined {
    const byReference = this.#findByReference(ref);
    if (byReference !== undefined) {
      return byReference;
    }
    const prefix = ID_PREFIX_PATTERN.exec(ref)?.[1];
    if (prefix === undefined) {
      return undefined;
    }
    const found = [...this.#images.values()].filter((image) => image.id.startsWith(`sha256:${prefix}`));
    if (found.length > 1) {
      throw new SwarmError(
        'invalid_argument',
        `image ID prefix ${prefix} is ambiguous: it matches ${String(found.length)} images`,
      );
    }
    return found[0];
  }

  /** Like {@link find}, but throws `not_found` with Docker's message. */
  get(ref: string): StoredImage {
    const image = this.find(ref);
    if (image === undefined) {
      const parsed = parseReference(ref);
      throw new SwarmError(
        'not_found',
        `No such image: ${parsed.ok ? familiarReference(parsed.value) : ref}`,
      );
    }
    return image;
  }

  /** Registers and tags an image whose manifest, configuration and layers are in the store. */
  async add(image: {
    readonly manifestDigest: Digest;
    readonly references: readonly ImageName[];
  }): Promise<StoredImage> {
    // A known image may be removed before this call adds it again.
    const known = this.findManifest(image.manifestDigest);
    const release = this.pin(known === undefined ? [] : contentOf(known));
    let stored: StoredImage;
    try {
      await this.layers.flush();
      stored = await this.#read(image.manifestDigest, Date.now());
    } finally {
      release();
    }
    if (image.references.length > 0) {
      this.#anonymous.delete(stored.id);
    } else if (!this.#images.has(stored.id)) {
      this.#anonymous.add(stored.id);
    }
    const names = image.references.map(({ name }) => name);
    const repositories = withRepositories(this.#images.get(stored.id)?.repositories ?? [], names);
    stored = { ...stored, repositories };
    this.#images.set(stored.id, stored);
    this.markUsed(stored.id);
    for (const { name, ...target } of image.references) {
      const before = this.#references.get(name);
      const { pushFormat, builtFor } = before?.imageId === stored.id ? before : {};
      this.#references.set(name, { imageId: stored.id, pushFormat, builtFor, ...target });
    }
    await this.#save();
    return stored;
  }

  /** Points a reference at an image. */
  async tag(
    imageId: Digest,
    name: string,
    target: Partial<Pick<ReferenceTarget, 'digest' | 'pushFormat' | 'builtFor'>> = {},
  ): Promise<void> {
    const image = this.#images.get(imageId);
    if (image === undefined) {
      throw new SwarmError('not_found', `No such image: ${imageId}`);
    }
    this.#references.set(name, { imageId, digest: image.manifestDigest, ...target });
    const repositories = withRepositories(image.repositories, [name]);
    this.#images.set(imageId, { ...image, repositories, taggedAtMs: Date.now() });
    this.#anonymous.delete(imageId);
    this.markUsed(imageId);
    await this.#save();
  }

  /** Removes references but keeps the image. */
  async untag(names: readonly string[]): Promise<void> {
    for (const name of names) {
      this.#references.delete(name);
    }
    await this.#retry.writeOrDefer(() => this.#write());
  }

  /** Removes an image and its references, then runs garbage collection. Returns the chain IDs of the removed layers. */
  async remove(imageId: Digest): Promise<readonly Digest[]> {
    for (const name of this.referencesOf(imageId)) {
      this.#references.delete(name);
    }
    this.#images.delete(imageId);
    this.#usedAtMs.delete(imageId);
    this.#anonymous.delete(imageId);
    const diffIds = new Set(this.list().flatMap(({ config }) => config.diffIds));
    for (const [key, { diffId }] of this.convertedLayers) {
      if (!diffIds.has(diffId)) {
        this.convertedLayers.delete(key);
      }
    }
    // After a crash, a listed image whose manifest is gone is dropped when the list is loaded.
    await this.#retry.writeOrDefer(() => this.#write());
    return this.collect();
  }

  /** Whether a container can use the image. If not, a pull repairs it. */
  isUnpacked(image: StoredImage): boolean {
    return this.layers.chain(image.config.diffIds) !== undefined;
  }

  /** Returns the unpacked layers of an image, base layer first. Throws `data_loss` if one is missing. */
  layersOf(image: StoredImage): readonly UnpackedLayer[] {
    const layers = this.layers.chain(image.config.diffIds);
    if (layers === undefined) {
      throw new SwarmError('data_loss', `image ${image.id} is missing a layer; pull it again`);
    }
    return layers;
  }

  /**
   * Protects blobs and layers (by digest or chain ID) from garbage collection until the returned function is called.
   * An image ID among them marks that image as in use.
   */
  pin(digests: readonly Digest[]): () => void {
    for (const digest of digests) {
      this.#pins.set(digest, (this.#pins.get(digest) ?? 0) + 1);
      this.markUsed(digest);
    }
    let isReleased = false;
    return () => {
      if (isReleased) {
        return;
      }
      isReleased = true;
      for (const digest of digests) {
        this.markUsed(digest);
        const count = (this.#pins.get(digest) ?? 1) - 1;
        if (count === 0) {
          this.#pins.delete(digest);
        } else {
          this.#pins.set(digest, count);
        }
      }
    };
  }

  /** Pins a blob. The returned function removes it, unless something else needs it. */
  pinTemporary(digest: Digest): () => Promise<void> {
    const release = this.pin([digest]);
    return async () => {
      release();
      if (!this.#referenced().blobs.has(digest)) {
        await this.content.remove(digest);
      }
    };
  }

  /** Keeps the blobs and layers of the build cache. Unlike a pin, this does not mark their images as in use. */
  retainCache(cached: () => readonly Digest[]): void {
    this.#cached = cached;
  }

  isPinned(imageId: Digest): boolean {
    return this.#pins.has(imageId);
  }

  /**
   * Removes unreferenced blobs and layers, and returns the chain IDs of the removed layers. References are rechecked
   * before each atomic removal, so a concurrent pull either keeps the content or fetches it again.
   */
  async collect(): Promise<readonly Digest[]> {
    const removed: Digest[] = [];
    const { blobs, chains } = this.#referenced();
    for (const { chainId } of this.layers.list().filter((layer) => !chains.has(layer.chainId))) {
      if (!this.#referenced().chains.has(chainId)) {
        removed.push(chainId);
        await this.layers.remove(chainId);
      }
    }
    const unreferenced = (await this.content.list()).filter((digest) => !blobs.has(digest));
    for (const digest of unreferenced) {
      if (!this.#referenced().blobs.has(digest)) {
        await this.content.remove(digest);
      }
    }
    return removed;
  }

  #referenced(): { readonly blobs: ReadonlySet<Digest>; readonly chains: ReadonlySet<Digest> } {
    const blobs = new Set<Digest>([...this.#pins.keys(), ...this.#cached()]);
    const chains = new Set<Digest>(blobs);
    for (const image of this.#images.values()) {
      blobsOf(image).forEach((digest) => blobs.add(digest));
      for (const chainId of chainIds(image.config.diffIds)) {
        chains.add(chainId);
      }
    }
    for (const [, target] of this.#references.entries()) {
      blobs.add(target.digest);
    }
    return { blobs, chains };
  }

  #findByReference(ref: string): StoredImage | undefined {
    const parsed = parseReference(ref);
    if (!parsed.ok) {
      return undefined;
    }
    const { digest } = parsed.value;
    const exact = this.#references.get(formatReference(parsed.value));
    if (exact !== undefined) {
      return this.#images.get(exact.imageId);
    }
    if (digest === undefined) {
      return undefined;
    }
    // name:tag@digest is found by the digest alone.
    const byDigest = this.#references.get(`${repositoryName(parsed.value)}@${digest}`);
    return byDigest === undefined ? this.findManifest(digest) : this.#images.get(byDigest.imageId);
  }

  /** Finds an image by manifest digest. A locally built image has no digest reference. */
  findManifest(digest: Digest): StoredImage | undefined {
    return [...this.#images.values()].find((image) => image.manifestDigest === digest);
  }

  async #read(manifestDigest: Digest, taggedAtMs: number): Promise<StoredImage> {
    const manifest = unwrap(parseManifest(await this.content.readDocument(manifestDigest)));
    if (manifest.kind !== 'manifest') {
      throw new SwarmError('invalid_argument', `${manifestDigest} is an index, not an image`);
    }
    const id = manifest.config.digest;
    const config = unwrap(parseImageConfig(await this.content.readDocument(id)));
    return { id, manifestDigest, manifest, config, taggedAtMs, repositories: [] };
  }

  async #load(): Promise<void> {
    const text = readTextIfPresent(this.#file);
    if (text === undefined) {
      return;
    }
    const parsed = fileSchema.safeParse(JSON.parse(text));
    if (!parsed.success) {
      throw new SwarmError(
        'data_loss',
        `${this.#file} is corrupt; move it away to start with an empty image list`,
      );
    }
    for (const [id, { manifestDigest, taggedAtMs, usedAtMs, isAnonymous, repositories }] of Object.entries(
      parsed.data.images,
    )) {
      try {
        this.#images.set(id, { ...(await this.#read(manifestDigest, taggedAtMs)), repositories });
        this.#usedAtMs.set(id, usedAtMs);
        if (isAnonymous === true) {
          this.#anonymous.add(id);
        }
      } catch (error: unknown) {
        if (!(error instanceof SwarmError)) {
          throw error;
        }
        // An image with a corrupt or missing document is dropped, and pulled again when needed.
      }
    }
    for (const [key, layer] of Object.entries(parsed.data.convertedLayers)) {
      this.convertedLayers.set(key, layer);
    }
    for (const [name, target] of Object.entries(parsed.data.references)) {
      const image = this.#images.get(target.imageId);
      if (image !== undefined && parseReferenceParts(name).ok) {
        this.#references.set(name, target);
        this.#images.set(image.id, { ...image, repositories: withRepositories(image.repositories, [name]) });
      }
    }
  }

  async #save(): Promise<void> {
    await this.#write().catch((error: unknown) => {
      throw describeDiskError(error, 'the image list');
    });
  }

  /** Serializes writes. A queued write includes all changes up to its start. */
  #write(): Promise<void> {
    return this.#saving.run(() => {
      this.#hasUnsavedUse = false;
      const images = this.list().map(({ id, manifestDigest, taggedAtMs, repositories }) => {
        const use = { usedAtMs: this.usedAtMs(id), ...(this.isAnonymous(id) ? { isAnonymous: true } : {}) };
        return [id, { manifestDigest, taggedAtMs, repositories, ...use }] as const;
      });
      const file = {
        version: 1,
        images: Object.fromEntries(images),
        references: Object.fromEntries(this.#references.entries()),
        convertedLayers: Object.fromEntries(this.convertedLayers),
      };
      return writeFileAtomically(this.#file, JSON.stringify(file, null, 1));
    });
  }
}
