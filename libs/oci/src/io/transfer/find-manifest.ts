import { isSwarmError } from '@skep/kernel';
import type { Digest } from '../../core/digest.ts';
import { formatReference, repositoryName, type ImageReference } from '../../core/reference.ts';
import type { RegistryClient, RemoteManifest } from '../registry/registry-client.ts';
import type { BlobStream } from '../store/content-store.ts';
import type { ImageStore } from '../store/image-store.ts';

/** The source of a pull: a registry, or peers that have the image. */
export type ImageReader = Pick<RegistryClient, 'getManifest' | 'findDigest'> & {
  openBlob(digest: Digest, offset: number, signal?: AbortSignal): Promise<BlobStream>;
  /** Overrides the number of layers that are downloaded at a time. */
  readonly layerConcurrency?: number;
};

/** Manifests are read from the store if present, otherwise from the registry. */
export interface ManifestSource {
  readonly client: ImageReader;
  readonly store: ImageStore;
}

/**
 * Resolves a reference to its manifest. Registries rate-limit manifest downloads, so a stored manifest is reused:
 * without a request for a digest from this repository, and after a HEAD request for a tag.
 */
export async function findManifest(
  source: ManifestSource,
  reference: ImageReference,
  signal?: AbortSignal,
): Promise<RemoteManifest> {
  const { client, store } = source;
  const { digest, tag = 'latest' } = reference;
  if (digest !== undefined) {
    const isFromRepository = store.reference(`${repositoryName(reference)}@${digest}`) !== undefined;
    return (
      (isFromRepository ? await readStored(store, digest) : undefined) ?? client.getManifest(digest, signal)
    );
  }
  const isStored = store.reference(formatReference({ ...reference, tag })) !== undefined;
  const current = isStored ? await client.findDigest(tag, signal) : undefined;
  return (
    (current === undefined ? undefined : await readStored(store, current)) ?? client.getManifest(tag, signal)
  );
}

/** Returns a manifest that an index refers to. */
export async function getManifest(
  { client, store }: ManifestSource,
  digest: Digest,
  signal?: AbortSignal,
): Promise<RemoteManifest> {
  return (await readStored(store, digest)) ?? client.getManifest(digest, signal);
}

/** Treats a corrupt manifest as missing, so that it is fetched again. */
async function readStored(store: ImageStore, digest: Digest): Promise<RemoteManifest | undefined> {
  try {
    return { digest, bytes: await store.content.readDocument(digest), mediaType: '' };
  } catch (error: unknown) {
    if (isSwarmError(error, 'not_found') || isSwarmError(error, 'data_loss')) {
      return undefined;
    }
    throw error;
  }
}
