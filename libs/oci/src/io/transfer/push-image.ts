import type { Readable } from 'node:stream';
import { Transform } from 'node:stream';
import { limitConcurrency } from '@skep/io/concurrency';
import { unwrap } from '@skep/kernel';
import { shortDigest, type Digest } from '../../core/digest.ts';
import type { Descriptor } from '../../core/manifest.ts';
import {
  OCI_LAYER_TYPES,
  layerCompression,
  pushedCompression,
  renderPushedManifest,
  type PushFormat,
} from '../../core/push-format.ts';
import {
  formatReference,
  parseReferenceParts,
  repositoryName,
  type ImageReference,
} from '../../core/reference.ts';
import type { BlobUpload, RegistryClient } from '../registry/registry-client.ts';
import { convertLayer } from '../store/convert-layer.ts';
import { blobsOf, type ImageStore, type StoredImage } from '../store/image-store.ts';
import type { PullProgress } from './pull-image.ts';
import { retryTransfer } from './retry-transfer.ts';

const UPLOADS_MAX = 4;
const PROGRESS_STEP_BYTES = 512 * 1024;
/** Compression runs on libuv's four threads, which file access needs too. */
const limitConversions = limitConcurrency(2);

type Outcome = 'mounted' | 'uploaded' | 'present';

interface LayerPush extends PushRequest {
  readonly diffId: Digest;
  readonly mountFrom: string | undefined;
}

export interface PushRequest {
  readonly image: StoredImage;
  readonly reference: ImageReference;
  readonly client: RegistryClient;
  readonly store: ImageStore;
  readonly onProgress?: (progress: PullProgress) => void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Pushes the missing layers, the configuration and the manifest, then records the pushed digest as a reference.
 * Uncompressed layers are compressed, so that digest can differ from the local manifest's.
 */
export async function pushImage(
  request: PushRequest,
): Promise<{ readonly digest: Digest; readonly sizeBytes: number }> {
  const { image, reference, client, store, signal } = request;
  const { config } = image.manifest;
  const pushFormat = store.reference(formatReference(reference))?.pushFormat;
  // An image that a registry has under its local manifest keeps that digest.
  const isPublished = store
    .registryNamesOf(image.id)
    .some(
      (name) => name.endsWith(`@${image.manifestDigest}`) && store.reference(name)?.pushFormat === undefined,
    );
  const format = pushFormat ?? (isPublished ? { compression: 'none' } : {});
  const pins = [store.pin(blobsOf(image))];
  try {
    // Not retried, so that an unreachable registry is reported at once.
    const hasConfig = await client.hasBlob(config.digest, signal);
    const layers = await pushLayers(request, format);
    if (!hasConfig) {
      const open = (): Readable => store.content.openBlob(config.digest);
      await pushBlob(client, { digest: config.digest, size: config.size, open, signal });
    }
    const rendered = renderPushedManifest(image.manifest, layers, format);
    const digest =
      rendered === undefined
        ? image.manifestDigest
        : await store.content.putDocument(rendered.text, (held) => pins.push(store.pin([held])));
    const bytes = await store.content.readDocument(digest);
    const { mediaType } = rendered ?? image.manifest;
    await retryTransfer(() => client.putManifest(reference.tag ?? digest, bytes, mediaType, signal), {
      signal,
    });
    await store.tag(image.id, `${repositoryName(reference)}@${digest}`, { digest, pushFormat });
    return { digest, sizeBytes: bytes.length };
  } finally {
    for (const release of pins) {
      release();
    }
  }
}

/** Returns the layers as the registry has them. The first failure cancels the other layers. */
async function pushLayers(request: PushRequest, format: PushFormat): Promise<readonly Descriptor[]> {
  const { manifest, config } = request.image;
  const limit = limitConcurrency(UPLOADS_MAX);
  const failure = new AbortController();
  const signal = AbortSignal.any([failure.signal, ...(request.signal === undefined ? [] : [request.signal])]);
  const started = new Map<Digest, Promise<Descriptor>>();
  const pushes = manifest.layers.map((layer, index) => {
    const diffId = config.diffIds[index] ?? '';
    const mountFrom = findMountSource(request, layer);
    const push =
      started.get(layer.digest) ??
      limit(() => pushLayer({ ...request, signal, diffId, mountFrom }, layer, format));
    started.set(layer.digest, push);
    return push;
  });
  try {
    return await Promise.all(pushes);
  } catch (error) {
    failure.abort();
    await Promise.allSettled(pushes);
    throw error;
  }
}

async function pushLayer(request: LayerPush, layer: Descriptor, format: PushFormat): Promise<Descriptor> {
  const { store, diffId, signal } = request;
  request.onProgress?.({ id: shortDigest(diffId), status: 'Preparing' });
  const compression = pushedCompression(layer, format);
  if (compression === layerCompression(layer)) {
    await uploadLayer(request, layer);
    return layer;
  }
  const mediaType = OCI_LAYER_TYPES[compression];
  const { level } = format;
  const key = `${diffId} ${compression} ${String(level ?? 'default')}`;
  const cached = store.convertedLayers.get(key);
  if (cached !== undefined && (await reuseLayer(request, cached.digest))) {
    return { mediaType, digest: cached.digest, size: cached.size };
  }
  let discard = (): Promise<void> => Promise.resolve();
  try {
    const conversion = { digest: layer.digest, diffId, compression, level, signal };
    const { digest, size } = await limitConversions(() =>
      convertLayer(store.content, conversion, (held) => {
        discard = store.pinTemporary(held);
      }),
    );
    store.convertedLayers.set(key, { diffId, digest, size });
    await uploadLayer(request, { mediaType, digest, size });
    return { mediaType, digest, size };
  } finally {
    await discard();
  }
}

/** Whether the repository has the blob, or could mount it. */
async function reuseLayer(request: LayerPush, digest: Digest): Promise<boolean> {
  const { client, mountFrom, signal } = request;
  const outcome = await retryTransfer(
    async () => {
      if (await client.hasBlob(digest, signal)) {
        return 'present';
      }
      return mountFrom !== undefined && (await client.mountBlob(digest, mountFrom, signal))
        ? 'mounted'
        : undefined;
    },
    { signal },
  );
  if (outcome !== undefined) {
    reportOutcome(request, outcome);
  }
  return outcome !== undefined;
}

function reportOutcome({ onProgress, diffId, mountFrom = '' }: LayerPush, outcome: Outcome): void {
  const statuses = {
    present: 'Layer already exists',
    uploaded: 'Pushed',
    mounted: `Mounted from ${mountFrom}`,
  };
  onProgress?.({ id: shortDigest(diffId), status: statuses[outcome] });
}

async function uploadLayer(request: LayerPush, layer: Descriptor): Promise<void> {
  const { client, store, signal, mountFrom } = request;
  const report = request.onProgress ?? (() => undefined);
  const id = shortDigest(request.diffId);
  const open = (): Readable => {
    let bytes = 0;
    let reported = 0;
    const counter = new Transform({
      transform(chunk: Buffer, _encoding, callback) {
        bytes += chunk.length;
        if (bytes - reported >= PROGRESS_STEP_BYTES || bytes === layer.size) {
          reported = bytes;
          report({ id, status: 'Pushing', currentBytes: bytes, totalBytes: layer.size });
        }
        callback(null, chunk);
      },
    });
    const blob = store.content.openBlob(layer.digest);
    blob.on('error', (error) => counter.destroy(error));
    return blob.pipe(counter);
  };
  const outcome = await pushBlob(client, { digest: layer.digest, size: layer.size, open, mountFrom, signal });
  reportOutcome(request, outcome);
}

/**
 * Retries a failed upload from the start. Each attempt checks for the blob first: the registry may have stored it
 * although the response was lost or a proxy timed out.
 */
async function pushBlob(client: RegistryClient, blob: BlobUpload): Promise<Outcome> {
  return retryTransfer(
    async () => ((await client.hasBlob(blob.digest, blob.signal)) ? 'present' : client.pushBlob(blob)),
    { signal: blob.signal },
  );
}

/** Returns another repository of the same registry that has this image, or else any image with this layer. */
function findMountSource({ image, reference, store }: PushRequest, layer: Descriptor): string | undefined {
  return [image, ...store.list()]
    .filter(({ manifest }) => manifest.layers.some(({ digest }) => digest === layer.digest))
    .flatMap(({ id }) => store.registryNamesOf(id))
    .map((name) => unwrap(parseReferenceParts(name)))
    .find(({ domain, path }) => domain === reference.domain && path !== reference.path)?.path;
}
