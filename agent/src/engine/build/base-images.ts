import { SwarmError, defined, errorMessage, isSwarmError, unwrap } from '@skep/kernel';
import {
  RegistryClient,
  formatPlatform,
  formatReference,
  parseReference,
  platformDistance,
  platformFromNodeArch,
  pullImage,
  type ImageReference,
  type Platform,
  type StoredImage,
} from '@skep/oci';

import type { Build } from './build.ts';
import { layersOf } from './snapshot.ts';

/** Finds an image for a platform in the store, or pulls it. The image is pinned until the build ends. */
export async function resolveBaseImage(
  build: Build,
  name: string,
  platform: Platform | undefined,
): Promise<StoredImage> {
  const { context, request, progress, workspace } = build;
  const local = context.images.find(name);
  const isId = local?.id.startsWith(`sha256:${name.replace(/^sha256:/, '')}`) === true;
  const isUsable = local !== undefined && (isId || (request.pull !== true && isFor(platform, local)));
  const image = isUsable ? local : await pull(build, name, platform);
  workspace.pin(image.id);
  workspace.pinLayers(layersOf(image));
  const expected = platform ?? platformFromNodeArch(process.arch);
  // The build checks report this as InvalidBaseImagePlatform.
  if (request.onWarnings === undefined && !isFor(expected, image)) {
    await progress.warn(
      `base image ${name} is for ${image.config.os}/${image.config.architecture}, but the build expects ${formatPlatform(expected)}`,
    );
  }
  return image;
}

function isFor(platform: Platform | undefined, { config }: StoredImage): boolean {
  return platform === undefined || platformDistance(platform, config) !== undefined;
}

async function pull(build: Build, name: string, platform: Platform | undefined): Promise<StoredImage> {
  const reference = unwrap(parseReference(name));
  const shown = formatReference(reference);
  try {
    return await build.progress.internal(`[internal] load metadata for ${shown}`, () =>
      download(build, reference, platform),
    );
  } catch (cause: unknown) {
    const which = platform === undefined ? '' : ` (${formatPlatform(platform)})`;
    throw new SwarmError(
      isSwarmError(cause) ? cause.code : 'unavailable',
      `failed to resolve source metadata for ${shown}${which}: ${errorMessage(cause)}`,
      { cause },
    );
  }
}

async function download(
  { context, images, registries, request, signal }: Build,
  reference: ImageReference,
  platform: Platform | undefined,
): Promise<StoredImage> {
  const credentials = await request.credentials?.(reference.domain);
  const options = defined({ credentials, signal, onProgress: request.onProgress });
  if (platform === undefined || platformDistance(platformFromNodeArch(process.arch), platform) === 0) {
    return context.images.get((await images.pull(formatReference(reference), options)).imageId);
  }
  // An image for another CPU gets no name: containers on this host use the image that has it.
  const client = new RegistryClient(reference, registries, credentials ?? {});
  try {
    const store = context.images;
    return (await pullImage({ ...options, reference, platform, client, store, names: () => [] })).image;
  } finally {
    await client.close();
  }
}
