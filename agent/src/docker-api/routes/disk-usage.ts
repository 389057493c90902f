import { buildCacheToDocker, isAtLeast } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import { containerSummaryToDocker } from '../convert/container-json.ts';
import { imageSummaryToDocker } from '../convert/image-json.ts';
import { volumeToDocker } from '../convert/volume-json.ts';
import type { Exchange } from '../http/exchange.ts';

const TYPES = ['container', 'image', 'volume', 'build-cache'];

/** Returns the requested object types. @throws SwarmError `invalid_argument` for an unknown type. */
function typesOf(exchange: Exchange): readonly string[] {
  const types = isAtLeast(exchange.version, 42) ? exchange.query.getAll('type') : [];
  const unknown = types.find((type) => !TYPES.includes(type));
  if (unknown !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `unknown object type: ${unknown}; it must be one of ${TYPES.join(', ')}`,
    );
  }
  return types.length === 0 ? TYPES : types;
}

/** Builds the response of `GET /system/df`. Since API 1.42, `type` selects object types, and the others are null. */
export async function diskUsage(
  { engine }: DockerApiContext,
  exchange: Exchange,
): Promise<Readonly<Record<string, unknown>>> {
  const types = typesOf(exchange);
  const includes = (type: string): boolean => types.includes(type);
  const [usage, images, containers, volumes, cache] = await Promise.all([
    engine.diskUsage(),
    includes('image') ? engine.images.list() : null,
    includes('container') ? engine.containers.list({ all: true }) : null,
    includes('volume') ? engine.volumes.list() : null,
    includes('build-cache') ? engine.builds.cache() : null,
  ]);
  const imageSizes = new Map(usage.images.map((image) => [image.id, image]));
  const writable = new Map(usage.containers.map(({ id, writableBytes }) => [id, writableBytes]));
  const volumeSizes = new Map(usage.volumes.map(({ name, bytes }) => [name, bytes]));
  return {
    LayersSize: images === null ? 0 : usage.layersBytes,
    Images:
      images?.map((image) => ({
        ...imageSummaryToDocker(image, exchange.version),
        SharedSize: imageSizes.get(image.id)?.sharedBytes ?? 0,
      })) ?? null,
    Containers:
      containers?.map((container) =>
        containerSummaryToDocker(
          { ...container, writableBytes: writable.get(container.id) ?? 0 },
          Date.now(),
        ),
      ) ?? null,
    Volumes: volumes?.map((volume) => volumeToDocker(volume, volumeSizes.get(volume.name))) ?? null,
    BuildCache: cache?.map((record) => buildCacheToDocker(record, isAtLeast(exchange.version, 42))) ?? null,
    ...(isAtLeast(exchange.version, 42)
      ? {}
      : { BuilderSize: (cache ?? []).reduce((sum, record) => sum + record.sizeBytes, 0) }),
  };
}
