import { limitConcurrency } from '@skep/io/concurrency';
import { SwarmError, isSwarmError, unwrap } from '@skep/kernel';
import { shortDigest, type Digest } from '../../core/digest.ts';
import { parseImageConfig } from '../../core/image-config.ts';
import {
  INDEX_DEPTH_MAX,
  choosePlatform,
  parseManifest,
  type Descriptor,
  type ImageManifest,
} from '../../core/manifest.ts';
import type { Platform } from '../../core/platform.ts';
import { formatReference, repositoryName, type ImageReference } from '../../core/reference.ts';
import { isNoSpace } from '../archive/no-space.ts';
import type { RemoteManifest } from '../registry/registry-client.ts';
import { contentOf, type ImageName, type ImageStore, type StoredImage } from '../store/image-store.ts';
import { chainIds, type LayerArchive } from '../store/layer-store.ts';
import { findManifest, getManifest, type ImageReader } from './find-manifest.ts';
import { retryTransfer } from './retry-transfer.ts';

const DOWNLOADS_MAX = 4;

/** A progress event, with the status strings of `docker pull`. `id` is a short layer digest or empty. */
export interface PullProgress {
  readonly id: string;
  readonly status: string;
  readonly currentBytes?: number;
  readonly totalBytes?: number;
}

export interface PullRequest {
  readonly reference: ImageReference;
  readonly platform: Platform;
  readonly client: ImageReader;
  readonly store: ImageStore;
  /** Returns the references to assign, once the manifest is available. Defaults to those of `reference`. */
  readonly names?: (() => readonly ImageName[]) | undefined;
  readonly onProgress?: (progress: PullProgress) => void;
  readonly signal?: AbortSignal | undefined;
}

/** Protects blobs or layers from garbage collection until the pull ends. */
type Hold = (digests: readonly Digest[]) => void;

/** Downloads an image's layers in parallel, unpacks them, and tags the image. */
export async function pullImage(
  request: PullRequest,
): Promise<{ readonly image: StoredImage; readonly digest: Digest; readonly isNew: boolean }> {
  const { reference, store, signal } = request;
  const report = request.onProgress ?? (() => undefined);
  const top = await findManifest(request, reference, signal);
  const { manifest, digest: manifestDigest, documents } = await resolveManifest(request, top);
  const local = store.list().find(({ id }) => id === manifest.config.digest);
  // Nothing else refers to the content until the image is added.
  const pins: (() => void)[] = [];
  const hold: Hold = (digests) => pins.push(store.pin(digests));
  const releasePins = (): void => pins.forEach((release) => release());
  hold([
    ...(local === undefined ? [] : contentOf(local)),
    ...documents.map((document) => document.digest),
    manifest.config.digest,
    ...manifest.layers.map((layer) => layer.digest),
  ]);
  try {
    const before = store.find(formatReference(reference))?.manifestDigest;
    for (const document of documents) {
      await store.content.putDocument(document.bytes);
    }
    const references = request.names?.() ?? namesOf(reference, top.digest);
    const isInRegistry = references.some(
      ({ name, isLocal }) => name.endsWith(`@${top.digest}`) && isLocal !== true,
    );
    // Services may be pinned to the local manifest of an image, so its compressed copy must not replace it.
    const keepsLocal =
      isInRegistry &&
      local !== undefined &&
      store.hasLocalManifest(local) &&
      (await isComplete(store, local));
    if (!keepsLocal) {
      await fetchContent(quietIfPresent(request, manifestDigest), manifest, hold);
      // Blobs of layers that were already unpacked have not been synced yet.
      await store.layers.disk.sync();
    }
    const image = await store.add({
      manifestDigest: keepsLocal ? local.manifestDigest : manifestDigest,
      references,
    });
    report({ id: '', status: `Digest: ${top.digest}` });
    return { image, digest: top.digest, isNew: before !== image.manifestDigest };
  } catch (error: unknown) {
    if (isNoSpace(error)) {
      // Free the unreferenced layers of an image that does not fit.
      releasePins();
      store.content.dropPartial(manifest.layers.map((layer) => layer.digest));
      await store.collect();
    }
    throw error;
  } finally {
    releasePins();
  }
}

/** Like Docker, a pull lists no layers for an image that is already present. */
function quietIfPresent(request: PullRequest, manifestDigest: Digest): PullRequest {
  const image = request.store.findManifest(manifestDigest);
  const isPresent = image !== undefined && request.store.isUnpacked(image);
  return isPresent ? { ...request, onProgress: () => undefined } : request;
}

/** Whether the documents of an image are intact, and all its layers are stored and unpacked. */
async function isComplete(store: ImageStore, image: StoredImage): Promise<boolean> {
  const { content } = store;
  const checks = await Promise.all([
    content.verify(image.id),
    content.verify(image.manifestDigest),
    ...image.manifest.layers.map(async ({ digest, size }) => (await content.size(digest)) === size),
  ]);
  return checks.every(Boolean) && store.isUnpacked(image);
}

/** Retries once if the failure was caused by local content that is corrupt on disk. */
async function fetchContent(request: PullRequest, manifest: ImageManifest, hold: Hold): Promise<void> {
  try {
    await fetchConfigAndLayers(request, manifest, hold);
  } catch (error: unknown) {
    const digests = [manifest.config.digest, ...manifest.layers.map((layer) => layer.digest)];
    const wasLocalCorruption =
      isSwarmError(error, 'data_loss') && (await request.store.content.dropCorrupt(digests)) > 0;
    if (!wasLocalCorruption) {
      throw error;
    }
    await fetchConfigAndLayers(request, manifest, hold);
  }
}

async function fetchConfigAndLayers(
  request: PullRequest,
  manifest: ImageManifest,
  hold: Hold,
): Promise<void> {
  const { store } = request;
  await fetchBlob(request, manifest.config, () => undefined);
  const config = unwrap(parseImageConfig(await store.content.readDocument(manifest.config.digest)));
  if (config.diffIds.length !== manifest.layers.length) {
    throw new SwarmError(
      'invalid_argument',
      'the layers in the image configuration do not match the manifest',
    );
  }
  hold(chainIds(config.diffIds));
  await fetchLayers(request, manifest, config.diffIds);
}

/** A pull by tag assigns the tag and the digest reference. A pull by digest assigns only the latter. */
function namesOf(reference: ImageReference, digest: Digest): ImageName[] {
  const byDigest = { name: `${repositoryName(reference)}@${digest}`, digest };
  if (reference.digest !== undefined || reference.tag === undefined) {
    return [byDigest];
  }
  return [{ name: formatReference(reference), digest }, byDigest];
}

interface ResolvedManifest {
  readonly manifest: ImageManifest;
  readonly digest: Digest;
  /** The index, if any, and the manifest. */
  readonly documents: readonly { readonly digest: Digest; readonly bytes: Buffer }[];
}

async function resolveManifest(request: PullRequest, top: RemoteManifest): Promise<ResolvedManifest> {
  let current = top;
  const documents: { digest: Digest; bytes: Buffer }[] = [];
  for (let depth = 0; depth <= INDEX_DEPTH_MAX; depth += 1) {
    documents.push({ digest: current.digest, bytes: current.bytes });
    const parsed = unwrap(parseManifest(current.bytes, current.mediaType));
    if (parsed.kind === 'manifest') {
      return { manifest: parsed, digest: current.digest, documents };
    }
    const chosen = unwrap(choosePlatform(parsed, request.platform));
    current = await getManifest(request, chosen.digest, request.signal);
  }
  throw new SwarmError('invalid_argument', 'the image index is nested too deeply');
}

async function fetchLayers(
  request: PullRequest,
  manifest: ImageManifest,
  diffIds: readonly Digest[],
): Promise<void> {
  const { store, signal } = request;
  const report = request.onProgress ?? (() => undefined);
  const limit = limitConcurrency(request.client.layerConcurrency ?? DOWNLOADS_MAX);
  const chains = chainIds(diffIds);
  const isUnpacked = chains.map((chainId) => store.layers.get(chainId) !== undefined);
  // A sibling's failure stops the other transfers.
  const failure = new AbortController();
  const linked = signal === undefined ? failure.signal : AbortSignal.any([signal, failure.signal]);
  const linkedRequest = { ...request, signal: linked };
  manifest.layers.forEach((layer, index) => {
    const status = isUnpacked[index] === true ? 'Already exists' : 'Pulling fs layer';
    report({ id: shortDigest(layer.digest), status });
  });
  const downloads = manifest.layers.map((layer, index) => {
    const download = limit(() => downloadLayer(linkedRequest, layer, isUnpacked[index] === true));
    download.catch((error: unknown) => {
      failure.abort(error);
    });
    return download;
  });
  const archives = manifest.layers.map((layer, index) => {
    const id = shortDigest(layer.digest);
    return async (): Promise<LayerArchive> => {
      await downloads[index];
      return {
        archivePath: store.content.blobPath(layer.digest),
        diffId: diffIds[index] ?? '',
        signal: linked,
        onProgress: (archiveBytes) => {
          report({ id, status: 'Extracting', currentBytes: archiveBytes, totalBytes: layer.size });
        },
        onLostXattrs: (names) => {
          report({
            id: '',
            status: `${id}: skipped extended attributes that this file system does not support: ${names.join(', ')}`,
          });
        },
      };
    };
  });
  try {
    const onReady = (index: number): void => {
      const layer = manifest.layers[index];
      if (layer !== undefined && isUnpacked[index] !== true) {
        report({ id: shortDigest(layer.digest), status: 'Pull complete' });
      }
    };
    await store.layers.unpackAll(diffIds, archives, onReady, (error) => {
      failure.abort(error);
    });
    await Promise.all(archives.map((archive) => archive()));
  } catch (error: unknown) {
    failure.abort(error);
    // Report the first failure, not the cancellations that it caused.
    const first: unknown = failure.signal.reason;
    throw signal?.aborted !== true && isSwarmError(error, 'cancelled') && isSwarmError(first) ? first : error;
  }
}

async function downloadLayer(request: PullRequest, layer: Descriptor, isUnpacked: boolean): Promise<void> {
  const report = request.onProgress ?? (() => undefined);
  const id = shortDigest(layer.digest);
  if ((await request.store.content.size(layer.digest)) === layer.size) {
    return;
  }
  let reported = 0;
  await fetchBlob(request, layer, (bytes) => {
    if (!isUnpacked && (bytes - reported > 512 * 1024 || bytes === layer.size)) {
      reported = bytes;
      report({ id, status: 'Downloading', currentBytes: bytes, totalBytes: layer.size });
    }
  });
  if (!isUnpacked) {
    report({ id, status: 'Download complete' });
  }
}

/** Fetches a blob, with retries that resume at the last offset. */
async function fetchBlob(
  { client, store, signal }: PullRequest,
  blob: Descriptor,
  onBytes: (bytes: number) => void,
): Promise<void> {
  let reached = 0;
  let reachedBefore = 0;
  await retryTransfer(
    () => {
      reachedBefore = reached;
      return store.content.ingest(
        blob,
        (offset) => client.openBlob(blob.digest, offset, signal),
        (bytes) => {
          reached = Math.max(reached, bytes);
          onBytes(bytes);
        },
      );
    },
    { signal, hasProgressed: () => reached > reachedBefore },
  );
}
