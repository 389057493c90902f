import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { SwarmError, unwrap } from '@skep/kernel';
import type { Digest } from '../../core/digest.ts';
import { parseImageConfig } from '../../core/image-config.ts';
import type { Descriptor } from '../../core/manifest.ts';
import { MEDIA_TYPES, detectCompression, type Compression } from '../../core/media-types.ts';
import { OCI_LAYER_TYPES, layerCompression } from '../../core/push-format.ts';
import { decompress } from '../archive/decompress.ts';
import type { PinBlob } from './content-store.ts';
import type { ImageStore, StoredImage } from './image-store.ts';
import { chainIds } from './layer-store.ts';

/** An image as a configuration and layer files. */
export interface ImageFiles {
  readonly configBytes: Buffer;
  /** Base layer first. */
  readonly layerPaths: readonly string[];
  /** Full references to point at the image. */
  readonly references: readonly string[];
  readonly onLayer?: (diffId: Digest, currentBytes: number) => void;
}

type LayerDescriptor = Pick<Descriptor, 'mediaType' | 'digest' | 'size'>;

/**
 * Imports an image from files. The manifest is always regenerated in a canonical form, so that an image keeps its
 * digests across save and load.
 */
export async function storeImage(store: ImageStore, files: ImageFiles): Promise<StoredImage> {
  const { diffIds } = unwrap(parseImageConfig(files.configBytes));
  if (diffIds.length !== files.layerPaths.length) {
    throw new SwarmError(
      'invalid_argument',
      'the layers in the image configuration do not match the archive',
    );
  }
  const chains = chainIds(diffIds);
  const pins = [store.pin(chains)];
  const hold = (digest: Digest): void => {
    pins.push(store.pin([digest]));
  };
  try {
    const layers: LayerDescriptor[] = [];
    for (const path of files.layerPaths) {
      layers.push(await ingestLayer(store, path, hold));
    }
    await store.layers.unpackAll(
      diffIds,
      layers.map(({ digest }, index) => () => {
        const diffId = diffIds[index] ?? '';
        files.onLayer?.(diffId, 0);
        return Promise.resolve({
          archivePath: store.content.blobPath(digest),
          diffId,
          onProgress: (bytes: number) => files.onLayer?.(diffId, bytes),
        });
      }),
    );
    return await registerImage(store, { ...files, layers }, hold);
  } finally {
    for (const release of pins) {
      release();
    }
  }
}

/** Writes the configuration and manifest of an image whose layers are in the store, and adds the image. */
export async function registerImage(
  store: ImageStore,
  image: Pick<ImageFiles, 'configBytes' | 'references'> & { readonly layers: readonly LayerDescriptor[] },
  hold: PinBlob,
): Promise<StoredImage> {
  const imageId = await store.content.putDocument(image.configBytes, hold);
  const manifestDigest = await store.content.putDocument(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: MEDIA_TYPES.ociManifest,
      config: { mediaType: MEDIA_TYPES.ociConfig, digest: imageId, size: image.configBytes.length },
      layers: image.layers.map((layer) => ({
        mediaType: OCI_LAYER_TYPES[layerCompression(layer)],
        digest: layer.digest,
        size: layer.size,
      })),
    }),
    hold,
  );
  const references = image.references.map((name) => ({ name, digest: manifestDigest }));
  return store.add({ manifestDigest, references });
}

async function ingestLayer(store: ImageStore, path: string, hold: PinBlob): Promise<LayerDescriptor> {
  const { digest, size } = await store.content.ingestUnnamed(createReadStream(path), hold);
  return { mediaType: OCI_LAYER_TYPES[await compressionOf(path)], digest, size };
}

/** Detects the compression of a file from its first bytes. */
export async function compressionOf(path: string): Promise<Compression> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(4), 0, 4, 0);
    return detectCompression(buffer.subarray(0, bytesRead));
  } finally {
    await file.close();
  }
}

export async function describeLayer(path: string): Promise<{ diffId: Digest; compression: Compression }> {
  const compression = await compressionOf(path);
  const hash = createHash('sha256');
  for await (const chunk of decompress(createReadStream(path), compression)) {
    hash.update(chunk);
  }
  return { diffId: `sha256:${hash.digest('hex')}`, compression };
}
