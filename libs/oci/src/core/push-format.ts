import { z } from 'zod';

import type { Descriptor, ImageManifest } from './manifest.ts';
import { MEDIA_TYPES, type Compression } from './media-types.ts';

export const pushFormatSchema = z.object({
  /** Default: gzip. */
  compression: z.enum(['none', 'gzip', 'zstd']).optional(),
  level: z.int().optional(),
  /** Also converts the layers that have another compression. */
  isForced: z.boolean().optional(),
  /** Default: those of the local manifest. */
  mediaTypes: z.enum(['oci', 'docker']).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
});

/** How an image is written to a registry. */
export type PushFormat = Readonly<z.infer<typeof pushFormatSchema>>;

export const OCI_LAYER_TYPES: Readonly<Record<Compression, string>> = {
  none: MEDIA_TYPES.ociLayer,
  gzip: MEDIA_TYPES.ociLayerGzip,
  zstd: MEDIA_TYPES.ociLayerZstd,
};

export function layerCompression({ mediaType }: Pick<Descriptor, 'mediaType'>): Compression {
  if (/[+.]gzip$/.test(mediaType)) {
    return 'gzip';
  }
  return /[+.]zstd$/.test(mediaType) ? 'zstd' : 'none';
}

/** The compression that a layer gets in the registry. */
export function pushedCompression(layer: Descriptor, format: PushFormat): Compression {
  const current = layerCompression(layer);
  // Docker manifests have no media type for zstd.
  const isUnsupported = current === 'zstd' && format.mediaTypes === 'docker';
  return current === 'none' || isUnsupported || format.isForced === true
    ? (format.compression ?? 'gzip')
    : current;
}

/** Returns the manifest for the pushed `layers`, or undefined if the local manifest can be pushed unchanged. */
export function renderPushedManifest(
  local: ImageManifest,
  layers: readonly Descriptor[],
  { mediaTypes, annotations }: PushFormat,
): { readonly mediaType: string; readonly text: string } | undefined {
  const isDocker = mediaTypes === 'docker';
  const mediaType = isDocker ? MEDIA_TYPES.dockerManifest : MEDIA_TYPES.ociManifest;
  if (
    annotations === undefined &&
    (mediaTypes === undefined || mediaType === local.mediaType) &&
    layers.every(({ digest }, index) => digest === local.layers[index]?.digest)
  ) {
    return undefined;
  }
  const layerTypes = isDocker
    ? { ...OCI_LAYER_TYPES, none: MEDIA_TYPES.dockerLayer, gzip: MEDIA_TYPES.dockerLayerGzip }
    : OCI_LAYER_TYPES;
  const text = JSON.stringify({
    schemaVersion: 2,
    mediaType,
    config: { ...local.config, mediaType: isDocker ? MEDIA_TYPES.dockerConfig : MEDIA_TYPES.ociConfig },
    layers: layers.map((layer) => ({ ...layer, mediaType: layerTypes[layerCompression(layer)] })),
    // Sorted, because the order of the options must not change the digest.
    annotations:
      annotations && Object.fromEntries(Object.entries(annotations).sort(([a], [b]) => (a < b ? -1 : 1))),
  });
  return { mediaType, text };
}
