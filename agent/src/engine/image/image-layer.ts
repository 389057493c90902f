import type { Readable } from 'node:stream';

import { unwrap } from '@skep/kernel';
import {
  MEDIA_TYPES,
  OCI_LAYER_TYPES,
  chainIds,
  describeLayer,
  formatReference,
  parseReference,
  renderImageConfig,
  type ImageConfig,
  type ImageStore,
  type StoredImage,
} from '@skep/oci';

import type { ImportOptions } from '../api/image-api.ts';
import { applyChanges } from './dockerfile-changes.ts';

/** Creates an image from a base image and one more layer, given as a tar stream. */
export async function addImageLayer(
  images: ImageStore,
  input: {
    readonly tar: Readable;
    readonly base: ImageConfig;
    readonly options: ImportOptions;
    readonly layers: StoredImage['manifest']['layers'];
    readonly createdBy: string;
    readonly author?: string;
    readonly parent?: string;
  },
): Promise<StoredImage> {
  const { base, options } = input;
  const reference = options.reference === undefined ? undefined : unwrap(parseReference(options.reference));
  const changed = unwrap(applyChanges(base, options.changes ?? []));
  const pins = [images.pin([...input.layers.map((layer) => layer.digest), ...chainIds(base.diffIds)])];
  const pin = (digest: string): void => {
    pins.push(images.pin([digest]));
  };
  // The archive is removed again if no image results from it.
  let discard = (): Promise<void> => Promise.resolve();
  try {
    const { digest, size } = await images.content.ingestUnnamed(input.tar, (pinned) => {
      discard = images.pinTemporary(pinned);
    });
    const path = images.content.blobPath(digest);
    const { diffId, compression } = await describeLayer(path);
    const diffIds = [...base.diffIds, diffId];
    chainIds(diffIds).slice(-1).forEach(pin);
    await images.layers.unpackAll(
      diffIds,
      diffIds.map(() => () => Promise.resolve({ archivePath: path, diffId })),
    );
    const created = new Date().toISOString();
    // As in Docker, the author and comment describe the last change and are never inherited from the base image.
    const { author = '' } = input;
    const comment = options.message ?? '';
    const history = { created, createdBy: input.createdBy, author, comment, isEmptyLayer: false };
    const config = { ...changed, created, author, comment, diffIds, history: [...base.history, history] };
    const text = renderImageConfig(config, { parent: input.parent });
    const configDigest = await images.content.putDocument(text, pin);
    const manifestDigest = await images.content.putDocument(
      JSON.stringify({
        schemaVersion: 2,
        mediaType: MEDIA_TYPES.ociManifest,
        config: { mediaType: MEDIA_TYPES.ociConfig, digest: configDigest, size: Buffer.byteLength(text) },
        layers: [...input.layers, { mediaType: OCI_LAYER_TYPES[compression], digest, size }],
      }),
      pin,
    );
    const references =
      reference === undefined ? [] : [{ name: formatReference(reference), digest: manifestDigest }];
    return await images.add({ manifestDigest, references });
  } finally {
    for (const release of pins) {
      release();
    }
    await discard();
  }
}
