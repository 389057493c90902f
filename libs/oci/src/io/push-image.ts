import { readFile } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { Transform } from 'node:stream';
import { shortDigest, type Digest } from '../core/digest.ts';
import { MEDIA_TYPES } from '../core/media-types.ts';
import { parseReferenceParts, type ImageReference } from '../core/reference.ts';
import type { Descriptor } from '../core/manifest.ts';
import type { ImageStore, StoredImage } from './image-store.ts';
import { limitConcurrency } from './limit-concurrency.ts';
import type { PullProgress } from './pull-image.ts';
import type { BlobUpload, RegistryClient } from './registry-client.ts';
import { retryTransfer } from './retry-transfer.ts';

const UPLOADS_MAX = 4;
const PROGRESS_STEP_BYTES = 512 * 1024;
const OUTCOMES = { present: 'Layer already exists', uploaded: 'Pushed' };

export interface PushRequest {
  readonly image: StoredImage;
  readonly reference: ImageReference;
  readonly client: RegistryClient;
  readonly store: ImageStore;
  readonly onProgress?: (progress: PullProgress) => void;
  readonly signal?: AbortSignal | undefined;
}

/** Puts an image into a registry: layers that are missing there (mounted from a sibling repository where possible), configuration, manifest. */
export async function pushImage(
  request: PushRequest,
): Promise<{ readonly digest: Digest; readonly sizeBytes: number }> {
  const { image, reference, client, store, signal } = request;
  const report = request.onProgress ?? (() => undefined);
  const limit = limitConcurrency(UPLOADS_MAX);
  const { config } = image.manifest;
  // Before anything is tried again: a registry that cannot be reached is told at once.
  const hasConfig = await client.hasBlob(config.digest, signal);
  const siblings = siblingRepositories(request);
  const unique = new Map(image.manifest.layers.map((layer) => [layer.digest, layer]));
  await Promise.all([...unique.values()].map((layer) => limit(() => pushLayer(request, layer, siblings[0]))));
  if (!hasConfig) {
    const open = (): Readable => store.content.openBlob(config.digest);
    await pushBlob(client, { digest: config.digest, size: config.size, open, signal });
  }
  const bytes = await readFile(store.content.blobPath(image.manifestDigest));
  const tag = reference.tag ?? image.manifestDigest;
  const mediaType = image.manifest.mediaType === '' ? MEDIA_TYPES.ociManifest : image.manifest.mediaType;
  await retryTransfer(() => client.putManifest(tag, bytes, mediaType, signal), { signal });
  report({ id: '', status: `${tag}: digest: ${image.manifestDigest} size: ${String(bytes.length)}` });
  return { digest: image.manifestDigest, sizeBytes: bytes.length };
}

async function pushLayer(
  request: PushRequest,
  layer: Descriptor,
  mountFrom: string | undefined,
): Promise<void> {
  const { client, store, signal } = request;
  const report = request.onProgress ?? (() => undefined);
  const id = shortDigest(layer.digest);
  report({ id, status: 'Preparing' });
  const open = (): Readable => {
    let bytes = 0;
    let told = 0;
    const counter = new Transform({
      transform(chunk: Buffer, _encoding, callback) {
        bytes += chunk.length;
        if (bytes - told >= PROGRESS_STEP_BYTES || bytes === layer.size) {
          told = bytes;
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
  report({ id, status: { ...OUTCOMES, mounted: `Mounted from ${mountFrom ?? ''}` }[outcome] });
}

/**
 * A broken upload begins anew. The registry is asked first each time: it may have taken the last one, though its answer
 * was lost, or came too late for a proxy in between.
 */
async function pushBlob(
  client: RegistryClient,
  blob: BlobUpload,
): Promise<'mounted' | 'uploaded' | 'present'> {
  return retryTransfer(
    async () => ((await client.hasBlob(blob.digest, blob.signal)) ? 'present' : client.pushBlob(blob)),
    { signal: blob.signal },
  );
}

/** Repositories of the same registry that this image is known to have come from. */
function siblingRepositories({ image, reference, store }: PushRequest): string[] {
  const paths = store.referencesOf(image.id).flatMap((name) => {
    const parsed = parseReferenceParts(name);
    const isSibling =
      parsed.ok && parsed.value.domain === reference.domain && parsed.value.path !== reference.path;
    // Only a reference by digest tells that the registry once had it.
    return isSibling && parsed.value.digest !== undefined ? [parsed.value.path] : [];
  });
  return [...new Set(paths)];
}
