import {
  familiarReference,
  parseReferenceParts,
  type ImageStore,
  type StoredImage,
  type UnpackedLayer,
} from '@skep/oci';

import type { ImageDetails, ImageSummary } from '../api/image-api.ts';

export interface ImageInfo {
  readonly parentId: string | undefined;
  /** Full references. */
  readonly references: readonly string[];
  readonly isInRegistry: boolean;
  readonly layers: readonly UnpackedLayer[];
  readonly containers: number;
}

/** Returns an image's entry in `docker images`. */
export function toImageSummary(image: StoredImage, info: ImageInfo): ImageSummary {
  const names = info.references.toSorted().flatMap((name) => {
    const parsed = parseReferenceParts(name);
    return parsed.ok
      ? [{ text: familiarReference(parsed.value), isDigest: parsed.value.digest !== undefined }]
      : [];
  });
  return {
    id: image.id,
    parentId: info.parentId,
    tags: names.filter((name) => !name.isDigest).map((name) => name.text),
    digests: names.filter((name) => name.isDigest).map((name) => name.text),
    isInRegistry: info.isInRegistry,
    createdAtMs: Date.parse(image.config.created) || 0,
    sizeBytes: info.layers.reduce((sum, layer) => sum + layer.sizeBytes, 0),
    chain: info.layers.map(({ chainId, sizeBytes }) => ({ chainId, sizeBytes })),
    labels: image.config.labels,
    architecture: image.config.architecture,
    os: image.config.os,
    containers: info.containers,
  };
}

/** Returns the result of `docker image inspect`. */
export function toImageDetails(image: StoredImage, summary: ImageSummary): ImageDetails {
  const { config } = image;
  return {
    ...summary,
    variant: config.variant,
    author: config.author,
    // Builders write a comment into the history only.
    comment: config.comment === '' ? (config.history.at(-1)?.comment ?? '') : config.comment,
    config: {
      env: config.env,
      cmd: config.cmd,
      entrypoint: config.entrypoint,
      workingDir: config.workingDir,
      user: config.user,
      exposedPorts: config.exposedPorts,
      volumes: config.volumes,
      labels: config.labels,
      stopSignal: config.stopSignal,
      healthcheck: config.healthcheck,
      shell: config.shell,
      onBuild: config.onBuild,
    },
    layers: config.diffIds,
    manifestDigest: image.manifestDigest,
    lastTaggedAtMs: image.taggedAtMs,
  };
}

/** Returns the total size of all layers. */
export function layerBytes(images: ImageStore): number {
  return images.layers.list().reduce((sum, layer) => sum + layer.sizeBytes, 0);
}
