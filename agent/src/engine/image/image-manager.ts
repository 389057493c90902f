import { mkdir } from 'node:fs/promises';
import type { Readable } from 'node:stream';

import { SwarmError, defined, unwrap } from '@skep/kernel';
import {
  DEFAULT_DOMAIN,
  EMPTY_IMAGE_CONFIG,
  RegistryClient,
  RegistryRateLimits,
  checkRegistryLogin,
  decompressArchive,
  familiarName,
  familiarReference,
  findManifest,
  formatReference,
  loadImages,
  parseManifest,
  parsePlatform,
  parseReference,
  readCosignSignatures,
  parseReferenceParts,
  platformFromNodeArch,
  pullImage,
  pushImage,
  saveImages,
  shortDigest,
  type ImageConfig,
  type ImageReference,
  type Platform,
  type RegistryConfig,
  type StoredImage,
} from '@skep/oci';

import type { ContainerApi } from '../api/container-api.ts';
import type {
  CommitOptions,
  ImageApi,
  ImageDetails,
  ImageHistoryEntry,
  ImageRemoval,
  ImageSummary,
  ImportOptions,
  LoadOptions,
  PullOptions,
  PullResult,
  RegistryCredentials,
  TagOptions,
} from '../api/image-api.ts';
import type { ResolvedImage } from '../api/shared-images.ts';
import { mountPointPaths } from '../container/rootfs/diff.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { publishContainerEvent } from '../state/container-events.ts';
import { imageIdsOf, isAlive } from '../state/container-record.ts';
import { commitConfig } from './commit-config.ts';
import type { ImageExchange } from './image-exchange.ts';
import { addImageLayer } from './image-layer.ts';
import { planRemoval } from './image-removal.ts';
import { layerBytes, toImageDetails, toImageSummary } from './image-views.ts';
import { platformsOf } from './remote-config.ts';
import { repoDigest } from './repo-digest.ts';
import { withDownload } from './url-source.ts';

const SAVED_IMAGES_MAX = 10_000;
const CONFIG_TIMEOUT_MS = 10_000;

export interface ImageManagerHooks {
  /** Freezes a container while its files are read. */
  readonly containers: Pick<ContainerApi, 'pause' | 'unpause'>;
  readonly exchange: ImageExchange;
}

/** Implements {@link ImageApi} on top of the image store and registry clients. */
export class ImageManager implements ImageApi {
  readonly #context: EngineContext;
  readonly #registries: RegistryConfig;
  readonly #hooks: ImageManagerHooks;

  constructor(context: EngineContext, registries: RegistryConfig, hooks: ImageManagerHooks) {
    this.#context = context;
    this.#registries = { ...registries, rateLimits: new RegistryRateLimits() };
    this.#hooks = hooks;
  }

  async pull(text: string, options: PullOptions = {}): Promise<PullResult> {
    try {
      return await this.#pullFromRegistry(text, options);
    } catch (error) {
      return this.#hooks.exchange.pullFromPeers(text, options, error);
    }
  }

  async #pullFromRegistry(text: string, options: PullOptions): Promise<PullResult> {
    const reference = unwrap(parseReference(text));
    return this.#withClient(reference, options, async (client) => {
      const platform = choosePlatform(options.platform);
      const result = await pullImage({
        ...options,
        reference,
        platform,
        client,
        store: this.#context.images,
      });
      this.#publish('pull', familiarReference(reference), familiarName(reference));
      return {
        digest: result.digest,
        imageId: result.image.id,
        isNew: result.isNew,
        reference: formatReference(reference),
      };
    });
  }

  async push(text: string, options: PullOptions = {}): Promise<{ digest: string; sizeBytes: number }> {
    const reference = unwrap(parseReference(text));
    const image = this.#context.images.find(formatReference(reference));
    if (image === undefined) {
      throw new SwarmError(
        'not_found',
        `An image does not exist locally with the tag: ${familiarName(reference)}`,
      );
    }
    return this.#withClient(reference, options, async (client) => {
      const pushed = await pushImage({ ...options, image, reference, client, store: this.#context.images });
      this.#publish('push', familiarReference(reference), familiarName(reference));
      return pushed;
    });
  }

  async listTags(repository: string, options: PullOptions = {}): Promise<readonly string[]> {
    return this.#withClient(unwrap(parseReference(repository)), options, (client) =>
      client.listTags(options.signal),
    );
  }

  async checkLogin(credentials: RegistryCredentials, domain = DEFAULT_DOMAIN): Promise<void> {
    await checkRegistryLogin(domain, this.#registries, credentials);
  }

  async registryDigest(text: string, options: PullOptions = {}): Promise<string> {
    const reference = unwrap(parseReference(text));
    const target = reference.digest ?? reference.tag ?? 'latest';
    return this.#withClient(
      reference,
      options,
      async (client) =>
        (await client.findDigest(target, options.signal)) ??
        (await client.getManifest(target, options.signal)).digest,
    );
  }

  repoDigest(reference: string, imageId?: string): string | undefined {
    return repoDigest(this.#context.images, reference, imageId);
  }

  async resolveDigest(
    text: string,
    options: PullOptions & { readonly isForAllNodes?: boolean } = {},
  ): Promise<ResolvedImage> {
    const reference = unwrap(parseReference(text));
    const fromNodes = options.isForAllNodes === true ? await this.#hooks.exchange.resolve(text) : undefined;
    if (fromNodes !== undefined) {
      return fromNodes;
    }
    return this.#withClient(reference, options, async (client) => {
      const remote = await findManifest({ client, store: this.#context.images }, reference, options.signal);
      const manifest = unwrap(parseManifest(remote.bytes, remote.mediaType));
      const platforms = await platformsOf(client, manifest, options.signal);
      return {
        digest: remote.digest,
        mediaType: manifest.mediaType,
        sizeBytes: remote.bytes.length,
        platforms,
      };
    });
  }

  async registrySignatures(
    text: string,
    options: PullOptions = {},
  ): ReturnType<ImageApi['registrySignatures']> {
    const reference = unwrap(parseReference(text));
    const signal = AbortSignal.timeout(CONFIG_TIMEOUT_MS);
    const digest = reference.digest ?? (await this.registryDigest(text, { ...options, signal }));
    return this.#withClient(reference, options, async (client) => ({
      digest,
      signatures: await readCosignSignatures(client, digest, signal),
    }));
  }

  async #withClient<T>(
    reference: ImageReference,
    { credentials }: PullOptions,
    use: (client: RegistryClient) => Promise<T>,
  ): Promise<T> {
    const client = new RegistryClient(reference, this.#registries, credentials);
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }

  lastCopies(imageIds: readonly string[], includesPulled?: boolean): ReturnType<ImageApi['lastCopies']> {
    return this.#hooks.exchange.lastCopies(imageIds, includesPulled);
  }

  async has(ref: string): Promise<boolean> {
    const image = this.#context.images.find(ref);
    this.#context.images.markUsed(image?.id);
    return Promise.resolve(image !== undefined && this.#context.images.isUnpacked(image));
  }

  async list(): Promise<readonly ImageSummary[]> {
    return Promise.resolve(
      this.#context.images
        .list()
        .map((image) => this.#summary(image))
        .sort((a, b) => b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1)),
    );
  }

  async inspect(ref: string): Promise<ImageDetails> {
    const image = this.#context.images.get(ref);
    return Promise.resolve(toImageDetails(image, this.#summary(image)));
  }

  async history(ref: string): Promise<readonly ImageHistoryEntry[]> {
    const image = this.#context.images.get(ref);
    const sizes = this.#context.images.layersOf(image).map((layer) => layer.sizeBytes);
    const { history } = image.config;
    let layerIndex = 0;
    const entries = history.map((entry, index): ImageHistoryEntry => {
      const sizeBytes = entry.isEmptyLayer ? 0 : (sizes[layerIndex++] ?? 0);
      const isLast = index === history.length - 1;
      return {
        id: isLast ? image.id : '<missing>',
        createdAtMs: Date.parse(entry.created) || 0,
        createdBy: entry.createdBy,
        tags: isLast ? this.#summary(image).tags : [],
        sizeBytes,
        comment: entry.comment,
      };
    });
    return Promise.resolve(entries.reverse());
  }

  async tag(ref: string, text: string, options: TagOptions = {}): Promise<void> {
    const image = this.#context.images.get(ref);
    const reference = unwrap(parseReference(text));
    if (reference.digest !== undefined) {
      throw new SwarmError('invalid_argument', 'refusing to create a tag with a digest reference');
    }
    if (familiarName(reference) === 'sha256') {
      throw new SwarmError(
        'invalid_argument',
        'refusing to create an ambiguous tag using digest algorithm as name',
      );
    }
    const source = parseReference(ref);
    const inherited = source.ok ? this.#context.images.reference(formatReference(source.value)) : undefined;
    await this.#context.images.tag(image.id, formatReference(reference), {
      ...options,
      pushFormat: options.pushFormat ?? inherited?.pushFormat,
    });
    this.#publish('tag', image.id, familiarReference(reference));
  }

  async remove(ref: string, options: { readonly force?: boolean } = {}): Promise<ImageRemoval> {
    const { images } = this.#context;
    const image = images.get(ref);
    const plan = planRemoval({
      ref,
      isForced: options.force ?? false,
      imageId: image.id,
      names: images.referencesOf(image.id),
      containers: this.#usersOf(image.id),
    });
    const { untag, deletesImage } = unwrap(plan);
    if (deletesImage) {
      return this.#delete(image.id, untag);
    }
    await images.untag(untag);
    this.#publish('untag', image.id, image.id);
    return { untagged: untag.map(familiar), deleted: [] };
  }

  async #delete(imageId: string, names: readonly string[]): Promise<ImageRemoval> {
    const labels = this.#context.images.find(imageId)?.config.labels;
    const layers = await this.#context.images.remove(imageId);
    // One event for each tag, or one for an image that had only digests.
    const tags = names.filter((name) => !name.includes('@'));
    for (const _name of tags.length > 0 ? tags : names.slice(0, 1)) {
      this.#publish('untag', imageId, imageId, labels);
    }
    this.#publish('delete', imageId, imageId);
    return { untagged: names.map(familiar), deleted: [imageId, ...layers.toReversed()] };
  }

  async prune(
    options: { readonly all?: boolean; readonly isPrunable?: (summary: ImageSummary) => boolean } = {},
  ): Promise<ImageRemoval & { reclaimedBytes: number }> {
    const { images } = this.#context;
    const untagged: string[] = [];
    const deleted: string[] = [];
    const before = layerBytes(images);
    for (const image of images.list()) {
      const summary = this.#summary(image);
      const isDangling = summary.tags.length === 0;
      const isUsed = this.#usersOf(image.id).length > 0;
      if (isUsed || (!isDangling && options.all !== true) || options.isPrunable?.(summary) === false) {
        continue;
      }
      const removal = await this.#delete(image.id, images.referencesOf(image.id).toSorted());
      untagged.push(...removal.untagged);
      deleted.push(...removal.deleted);
    }
    const reclaimedBytes = before - layerBytes(images);
    this.#context.events.publish({
      kind: 'image',
      action: 'prune',
      actorId: '',
      attributes: { reclaimed: String(reclaimedBytes) },
    });
    return { untagged, deleted, reclaimedBytes };
  }

  async save(refs: readonly string[]): Promise<Readable> {
    if (refs.length === 0 || refs.length > SAVED_IMAGES_MAX) {
      throw new SwarmError('invalid_argument', `specify 1 to ${String(SAVED_IMAGES_MAX)} images to save`);
    }
    const saved = new Map<string, { image: StoredImage; references: string[] }>();
    for (const ref of refs) {
      const image = this.#context.images.get(ref);
      const parsed = parseReference(ref);
      const name = parsed.ok ? formatReference(parsed.value) : '';
      const isTag = this.#context.images.reference(name) !== undefined && !name.includes('@');
      const entry = saved.get(image.id) ?? { image, references: [] };
      saved.set(image.id, {
        image,
        references: isTag ? [...new Set([...entry.references, name])] : entry.references,
      });
    }
    for (const imageId of saved.keys()) {
      this.#publish('save', imageId, imageId);
    }
    return Promise.resolve(saveImages(this.#context.images, [...saved.values()]));
  }

  async load(
    tar: Readable,
    options: LoadOptions = {},
  ): Promise<readonly { imageId: string; tags: readonly string[] }[]> {
    const { scratch } = this.#context.paths;
    await mkdir(scratch, { recursive: true });
    const loaded = await loadImages({
      store: this.#context.images,
      archive: tar,
      scratchRoot: scratch,
      platform: choosePlatform(options.platform),
      isPlatformRequired: options.platform !== undefined,
      skipsTags: options.skipsTags === true,
      onLayer: (diffId, currentBytes) => {
        options.onProgress?.({ id: shortDigest(diffId), status: 'Loading layer', currentBytes });
      },
    });
    return loaded.map(({ image, references }) => {
      this.#publish('load', image.id, image.id);
      return { imageId: image.id, tags: references.map(familiar) };
    });
  }

  async importRootfs(tar: Readable | URL, options: ImportOptions = {}): Promise<string> {
    const { os, architecture, variant = '' } = choosePlatform(options.platform);
    if (tar instanceof URL) {
      const download = {
        ...options,
        scratch: this.#context.paths.scratch,
        proxies: this.#registries.proxies,
      };
      return withDownload(tar, download, (content) => this.importRootfs(content, options));
    }
    const base: ImageConfig = { ...EMPTY_IMAGE_CONFIG, os, architecture, variant };
    const image = await addImageLayer(this.#context.images, {
      tar: await decompressArchive(tar),
      base,
      options,
      layers: [],
      createdBy: '',
    });
    this.#publishTag(image.id, options.reference);
    this.#publish('import', image.id, image.id);
    return image.id;
  }

  async commit(containerRef: string, options: CommitOptions = {}): Promise<string> {
    const entry = this.#context.containers.resolve(containerRef);
    const { record } = entry;
    const image = this.#context.images.get(record.imageId);
    const mustPause = options.pause !== false && record.state.status === 'running';
    const { effective } = record;
    const base = commitConfig(image.config, record, options.config);
    if (mustPause) {
      await this.#hooks.containers.pause(record.id);
    }
    try {
      const tar = this.#context.pool.pack(
        defined({
          kind: 'pack',
          root: this.#context.paths.container(record.id).upper,
          path: '',
          name: '',
          asLayer: true,
          skipEmpty: mountPointPaths(record.mounts.map((mount) => mount.destination)),
          idMap: record.idMap,
        }),
      );
      const layers = image.manifest.layers;
      const createdBy = effective.cmd.join(' ');
      const committed = await addImageLayer(this.#context.images, {
        tar,
        base,
        options,
        layers,
        createdBy,
        author: options.author ?? '',
        parent: image.id,
      });
      const imageRef = this.#publishTag(committed.id, options.reference);
      publishContainerEvent(this.#context, entry, 'commit', {
        comment: options.message ?? '',
        imageID: committed.id,
        imageRef,
      });
      return committed.id;
    } finally {
      if (mustPause && isAlive(this.#context.containers.find(record.id)?.record.state.status ?? 'dead')) {
        await this.#hooks.containers.unpause(record.id);
      }
    }
  }

  /** Publishes the tag of a new image, if it has one, and returns its familiar form. */
  #publishTag(imageId: string, reference: string | undefined): string {
    if (reference === undefined) {
      return '';
    }
    const name = familiarReference(unwrap(parseReference(reference)));
    this.#publish('tag', imageId, name);
    return name;
  }

  #summary(image: StoredImage): ImageSummary {
    const { images } = this.#context;
    const references = images.referencesOf(image.id);
    // Managers assume that a registry has every digest name of an image that is in a registry.
    const hasLocalDigest = references.some((name) => images.reference(name)?.isLocal === true);
    return toImageSummary(image, {
      parentId: image.config.parent && images.find(image.config.parent)?.id,
      references,
      isInRegistry: hasLocalDigest
        ? images.canPullAgain(image.id)
        : images.registryNamesOf(image.id).length > 0,
      layers: images.layers.chain(image.config.diffIds) ?? [],
      containers: this.#usersOf(image.id).length,
    });
  }

  #usersOf(imageId: string): readonly { id: string; isAlive: boolean }[] {
    return this.#context.containers
      .list()
      .filter(({ record }) => imageIdsOf(record).includes(imageId))
      .map(({ record }) => ({ id: record.id, isAlive: isAlive(record.state.status) }));
  }

  #publish(
    action: string,
    actorId: string,
    name: string,
    labels = this.#context.images.find(actorId)?.config.labels,
  ): void {
    this.#context.events.publish({ kind: 'image', action, actorId, attributes: { ...labels, name } });
  }
}

function choosePlatform(text: string | undefined): Platform {
  return text === undefined || text === '' ? platformFromNodeArch(process.arch) : unwrap(parsePlatform(text));
}

function familiar(name: string): string {
  const parsed = parseReferenceParts(name);
  return parsed.ok ? familiarReference(parsed.value) : name;
}
