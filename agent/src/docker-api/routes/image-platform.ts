import { isAtLeast } from '@skep/docker-api';
import { SwarmError, unwrap } from '@skep/kernel';
import {
  formatPlatform,
  isIndexType,
  normalizePlatform,
  parsePlatform,
  platformDistance,
  type Platform,
} from '@skep/oci';
import { z } from 'zod';

import type { ImageApi, ImageDetails, PullOptions } from '../../engine/api/image-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';

const platformSchema = z.object({
  os: z.string().min(1),
  architecture: z.string().min(1),
  variant: z.string().nullish(),
});

/** Parses an OCI platform in JSON, or one such as `linux/arm64`. The parameter is ignored before API 1.`minor`. */
export function platformParameter(
  exchange: Exchange,
  minor: number,
  parameter = 'platform',
): Platform | undefined {
  const values = isAtLeast(exchange.version, minor)
    ? exchange.query.getAll(parameter).filter((text) => text !== '')
    : [];
  if (values.length > 1) {
    throw new SwarmError('invalid_argument', 'multiple platform parameters not supported: name one platform');
  }
  return values[0] === undefined ? undefined : readPlatform(values[0]);
}

/** @throws SwarmError `invalid_argument` if `text` is not a platform. */
export function readPlatform(text: string): Platform {
  return unwrap(parsePlatform(text.trimStart().startsWith('{') ? fromJson(text) : text));
}

function fromJson(text: string): string {
  try {
    const { os, architecture, variant } = platformSchema.parse(JSON.parse(text));
    return [os, architecture, ...(variant ? [variant] : [])].join('/');
  } catch (cause) {
    throw new SwarmError(
      'invalid_argument',
      'failed to parse platform: both OS and Architecture must be provided, as in {"os":"linux","architecture":"arm64"}',
      { cause },
    );
  }
}

/**
 * Checks the platform of a local image. A reference has one image for one platform, so another platform must be pulled.
 * @throws SwarmError `not_found` if the platform does not match.
 */
export async function requirePlatform(
  { engine }: DockerApiContext,
  ref: string,
  requested: Platform | undefined,
): Promise<void> {
  if (requested !== undefined) {
    checkPlatform(await engine.images.inspect(ref), ref, requested);
  }
}

/**
 * Checks that a pull got the requested platform. An index is trusted, because cross-built images often have a wrong platform
 * in their configuration.
 */
export async function checkPulledPlatform(
  images: ImageApi,
  ref: string,
  options: PullOptions,
): Promise<void> {
  if (options.platform === undefined) {
    return;
  }
  const requested = readPlatform(options.platform);
  const image = await images.inspect(ref);
  if (
    platformDistance(requested, image) === undefined &&
    !isIndexType((await images.resolveDigest(ref, options)).mediaType)
  ) {
    throw new SwarmError(
      'not_found',
      `image with reference ${ref} was found but does not match the specified platform: wanted ${options.platform}, actual: ${formatPlatform(normalizePlatform(image))}`,
    );
  }
}

export function checkPlatform(
  image: Pick<ImageDetails, 'os' | 'architecture' | 'variant'>,
  ref: string,
  requested: Platform,
): void {
  if (platformDistance(requested, image) === undefined) {
    throw new SwarmError(
      'not_found',
      `image with reference ${ref} was found but does not provide the specified platform (${formatPlatform(requested)})`,
    );
  }
}
