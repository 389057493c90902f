import { SwarmError, defined, errorMessage, isSwarmError, unwrap } from '@skep/kernel';
import {
  RegistryClient,
  formatPlatform,
  formatReference,
  normalizePlatform,
  parseReference,
  platformDistance,
  platformFromNodeArch,
  pullImage,
  repositoryName,
  type ImageReference,
  type Platform,
  type StoredImage,
} from '@skep/oci';

import { isOnlyOnNodes } from '../../image/shared-image.ts';
import type { Build } from '../session/build.ts';
import { layersOf } from '../session/snapshot.ts';
import { assertProjectMayRead, findLocalImage, findProjectImage } from './project-images.ts';

/** Finds an image for a platform in the store, or pulls it. The image is pinned until the build ends. */
export async function resolveBaseImage(
  build: Build,
  name: string,
  platform: Platform | undefined,
): Promise<StoredImage> {
  const { request, progress, workspace } = build;
  const local = findLocalImage(build, name);
  const isId = local?.id.startsWith(`sha256:${name.replace(/^sha256:/, '')}`) === true;
  const expected = platform ?? platformFromNodeArch(process.arch);
  // Without a platform, Docker's classic builder accepts any local image.
  const required = request.onOutput === undefined ? expected : platform;
  const foreign = local === undefined || isFor(required, local) ? undefined : local;
  const isUsable = local !== undefined && (isId || (!mustPull(build, name, local) && foreign === undefined));
  const own = await findProjectImage(build, name);
  const image = own ?? (isUsable ? local : await pull(build, name, { platform: expected, foreign }));
  workspace.pin(image.id);
  workspace.pinLayers(layersOf(image));
  if (own === undefined) {
    await assertProjectMayRead(build, name, image);
  }
  // The build checks report this as InvalidBaseImagePlatform.
  if (request.onWarnings === undefined && !isFor(expected, image)) {
    await progress.warn(
      `base image ${name} is for ${image.config.os}/${image.config.architecture}, but the build expects ${formatPlatform(expected)}`,
    );
  }
  return image;
}

/** The rebuild of a stack applies to all of its images, so it must not pull a base that was built in the cluster. */
function mustPull({ context, request }: Build, name: string, local: StoredImage): boolean {
  const { pull: isRequested = false, noCache = false, deployedImages } = request;
  return isRequested && noCache && deployedImages !== undefined
    ? !isOnlyOnNodes(unwrap(parseReference(name)), context.images.registryNamesOf(local.id))
    : isRequested;
}

function isHost(platform: Platform): boolean {
  return platformDistance(platformFromNodeArch(process.arch), platform) === 0;
}

function isFor(platform: Platform | undefined, { config }: StoredImage): boolean {
  return platform === undefined || platformDistance(platform, config) !== undefined;
}

interface PullTarget {
  readonly platform: Platform;
  /** The local image with the same name, if it is for another platform. */
  readonly foreign: StoredImage | undefined;
}

async function pull(build: Build, name: string, { platform, foreign }: PullTarget): Promise<StoredImage> {
  const reference = unwrap(parseReference(name));
  const shown = formatReference(reference);
  try {
    return await build.progress.internal(`[internal] load metadata for ${shown}`, () =>
      download(build, reference, { platform, foreign }),
    );
  } catch (cause: unknown) {
    const which = isHost(platform) ? '' : ` (${formatPlatform(platform)})`;
    const remedy =
      foreign === undefined
        ? ''
        : `; to use the local image, add --platform ${formatPlatform(normalizePlatform(foreign.config))}`;
    throw new SwarmError(
      isSwarmError(cause) ? cause.code : 'unavailable',
      `failed to resolve source metadata for ${shown}${which}: ${errorMessage(cause)}${remedy}`,
      { cause },
    );
  }
}

async function download(
  { context, images, registries, request, signal }: Build,
  reference: ImageReference,
  { platform, foreign }: PullTarget,
): Promise<StoredImage> {
  const credentials = await request.credentials?.(reference.domain, repositoryName(reference));
  const options = defined({ credentials, signal, onProgress: request.onProgress });
  if (isHost(platform) && foreign === undefined) {
    // Other nodes serve a digest under any name, whichever project owns the image.
    const isRegistryOnly = request.imageScope !== undefined && reference.digest !== undefined;
    const { imageId } = await images.pull(formatReference(reference), { ...options, isRegistryOnly });
    return context.images.get(imageId);
  }
  // This image gets no name, because a build must not change the platform of a local tag.
  const client = new RegistryClient(reference, registries, credentials ?? {});
  try {
    const store = context.images;
    return (await pullImage({ ...options, reference, platform, client, store, names: () => [] })).image;
  } finally {
    await client.close();
  }
}
