import { open } from 'node:fs/promises';

import { unwrap } from '@skep/kernel';
import {
  PeerClient,
  familiarName,
  familiarReference,
  formatReference,
  parseImageConfig,
  parseManifest,
  parseReference,
  platformFromNodeArch,
  pullImage,
  type ImageReference,
  type Platform,
  type StoredImage,
} from '@skep/oci';
import type { NodeImage } from '@skep/wire';

import type { ImageApi, PullOptions, PullResult } from '../api/image-api.ts';
import type {
  ClusterImages,
  LocalBlob,
  ImageAtNodes,
  ImageNeeds,
  ResolvedImage,
  SharedImages,
} from '../api/shared-images.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { isOnlyOnNodes, shouldTryPeers, fetchedImageNames, toNodeImage } from './shared-image.ts';

/** Serves this engine's images to other nodes and pulls images from them. */
export class ImageExchange implements SharedImages {
  readonly #context: Pick<EngineContext, 'images' | 'events'>;
  readonly #isMember: () => boolean;
  #cluster: ClusterImages | undefined;

  /** @param isMember whether the host belongs to a swarm, which it may not have connected to yet. */
  constructor(context: Pick<EngineContext, 'images' | 'events'>, isMember: () => boolean = () => false) {
    this.#context = context;
    this.#isMember = isMember;
  }

  /** False also on a member of a swarm that is still starting, or is locked. */
  get isStandalone(): boolean {
    return this.#cluster === undefined && !this.#isMember();
  }

  /** Undefined outside a swarm. */
  get cluster(): ClusterImages | undefined {
    return this.#cluster;
  }

  join(cluster: ClusterImages | undefined): void {
    this.#cluster = cluster;
  }

  list(): readonly NodeImage[] {
    const { images } = this.#context;
    return images.list().map((image) =>
      toNodeImage(image, {
        all: images.referencesOf(image.id),
        registry: images.registryNamesOf(image.id),
      }),
    );
  }

  /** See {@link ImageApi.lastCopies}. */
  async lastCopies(imageIds: readonly string[], includesPulled = false): ReturnType<ImageApi['lastCopies']> {
    const localOnly = imageIds.filter((id) => !this.#context.images.canPullAgain(id));
    const ids = includesPulled ? imageIds : localOnly;
    if (this.isStandalone || ids.length === 0) {
      return { ids: [], isConfirmed: true };
    }
    const spare = (await this.needs(ids, true))?.spare;
    return {
      ids: spare === undefined ? localOnly : ids.filter((id) => !spare.has(id)),
      isConfirmed: spare !== undefined,
    };
  }

  /** See {@link ClusterImages.needs}. */
  async needs(imageIds: readonly string[], isRequested = false): Promise<ImageNeeds | undefined> {
    // The leader considers an image spare only after it has been reported.
    await this.#cluster?.flushed();
    return this.#cluster?.needs(imageIds, isRequested);
  }

  async findBlob(digest: string, waitMs = 0): Promise<LocalBlob | undefined> {
    const { images } = this.#context;
    const { content } = images;
    // Subscribe first: a short download could start and end while the store is checked.
    const incoming = content.incoming.find(digest, waitMs);
    const sizeBytes = await content.size(digest);
    if (sizeBytes === undefined) {
      return incoming;
    }
    const image = images.findManifest(digest);
    // Another node is about to pull it.
    images.markUsed(image?.id);
    return {
      sizeBytes,
      open: () => open(content.blobPath(digest)),
      lengthBeyond: () => Promise.resolve(sizeBytes),
      ...(image && { mediaType: image.manifest.mediaType, registryNames: images.registryNamesOf(image.id) }),
    };
  }

  async fetch(
    image: ImageAtNodes,
    options: Pick<PullOptions, 'onProgress' | 'signal'> & { readonly failed?: (nodeId: string) => void },
  ): Promise<PullResult> {
    const { images } = this.#context;
    const { manifest } = image;
    const requested = unwrap(parseReference(image.reference));
    const before = images.find(formatReference(requested))?.manifestDigest;
    const existing = images.findManifest(manifest);
    if (existing !== undefined && images.isUnpacked(existing)) {
      const references = fetchedImageNames(requested, manifest, images.registryNamesOf(existing.id));
      await images.add({ manifestDigest: manifest, references });
      return this.#completePull(requested, existing, before);
    }
    const client = new PeerClient(image.nodes);
    try {
      const { image: stored } = await pullImage({
        ...options,
        reference: { domain: requested.domain, path: requested.path, digest: manifest },
        platform: platformFromNodeArch(process.arch),
        client,
        store: images,
        names: () => fetchedImageNames(requested, manifest, client.registryNames),
      });
      return this.#completePull(requested, stored, before);
    } finally {
      client.failed.forEach((nodeId) => options.failed?.(nodeId));
      client.close();
    }
  }

  /**
   * Pulls an image from other nodes after the registry pull failed.
   * @throws the registry's error if the nodes cannot provide the image.
   */
  async pullFromPeers(text: string, options: PullOptions, error: unknown): Promise<PullResult> {
    if (this.#cluster === undefined || !shouldTryPeers(error, options, platformFromNodeArch(process.arch))) {
      throw error;
    }
    return this.#cluster.pullFromPeers(familiarReference(unwrap(parseReference(text))), options, error);
  }

  async describe({ manifest, nodes }: ImageAtNodes): Promise<ResolvedImage> {
    const client = new PeerClient(nodes);
    try {
      const { bytes, mediaType } = await client.getManifest(manifest);
      const parsed = unwrap(parseManifest(bytes, mediaType));
      const platforms =
        parsed.kind === 'index'
          ? []
          : [platformOf(unwrap(parseImageConfig(await client.getDocument(parsed.config.digest))))];
      return { digest: manifest, mediaType: parsed.mediaType, sizeBytes: bytes.length, platforms };
    } finally {
      client.close();
    }
  }

  /**
   * Resolves a reference that no registry has: an image that was built or loaded on this or another node. Returns
   * undefined if the registry should resolve it, which is always the case outside a swarm.
   */
  async resolve(text: string): Promise<ResolvedImage | undefined> {
    const { images } = this.#context;
    const cluster = this.#cluster;
    if (cluster === undefined) {
      return undefined;
    }
    const reference = unwrap(parseReference(text));
    const image = images.find(formatReference(reference));
    if (image === undefined) {
      return cluster.resolve(familiarReference(reference));
    }
    if (!isOnlyOnNodes(reference, images.registryNamesOf(image.id))) {
      return undefined;
    }
    // Other nodes are about to request it.
    images.markUsed(image.id);
    await cluster.flushed();
    const { manifestDigest: digest, manifest, config } = image;
    const sizeBytes = (await images.content.size(digest)) ?? 0;
    return { digest, mediaType: manifest.mediaType, sizeBytes, platforms: [platformOf(config)] };
  }

  #completePull(requested: ImageReference, image: StoredImage, before: string | undefined): PullResult {
    const [actorId, name] = [familiarReference(requested), familiarName(requested)];
    this.#context.events.publish({ kind: 'image', action: 'pull', actorId, attributes: { name } });
    return {
      digest: requested.digest ?? image.manifestDigest,
      imageId: image.id,
      isNew: before !== image.manifestDigest,
      reference: formatReference(requested),
    };
  }
}

function platformOf({ os, architecture, variant = '' }: Platform): Required<Platform> {
  return { os, architecture, variant };
}
