import { SwarmError, defined, errorMessage, unwrap } from '@skep/kernel';
import { hasRegistryHost, isForeignImage, qualifiedImage } from '@skep/model';
import { formatReference, parseReference, repositoryName, type StoredImage } from '@skep/oci';

import { isOnlyOnNodes } from '../../image/shared-image.ts';
import type { Build } from '../session/build.ts';

/**
 * Finds an image in the store. The build of a project finds an image only by one of its names, because an ID or a digest
 * with any name would also select the images of other projects.
 * @throws SwarmError `permission_denied` for a name of another project.
 */
export function findLocalImage(
  { context: { images }, request: { imageScope } }: Build,
  name: string,
): StoredImage | undefined {
  if (imageScope === undefined) {
    return images.find(name);
  }
  if (isForeignImage(imageScope, name)) {
    throw new SwarmError(
      'permission_denied',
      `image ${name} is outside project ${imageScope.project}; build or upload it in this project, or use a registry`,
    );
  }
  const parsed = parseReference(name);
  if (!parsed.ok) {
    return undefined;
  }
  if (parsed.value.digest === undefined) {
    const target = images.reference(formatReference(parsed.value));
    return target && images.find(target.imageId);
  }
  const image = images.find(name);
  const repository = repositoryName(parsed.value);
  const isInRepository = (each: string): boolean =>
    each.startsWith(`${repository}:`) || each.startsWith(`${repository}@`);
  return image !== undefined && images.referencesOf(image.id).some(isInRepository) ? image : undefined;
}

/**
 * Returns the image that the build's project has built or uploaded under a name. It pulls a tag from other nodes if
 * necessary. A name with a host means its registry.
 */
export async function findProjectImage(build: Build, name: string): Promise<StoredImage | undefined> {
  const { context, exchange, request, signal } = build;
  const own = request.imageScope && qualifiedImage(request.imageScope.project, name);
  if (own === undefined || own === name || hasRegistryHost(name)) {
    return undefined;
  }
  const local = findLocalImage(build, own);
  if (local !== undefined || own.includes('@') || exchange.cluster === undefined) {
    return local;
  }
  const missing = new SwarmError('not_found', `no node has ${own}`);
  try {
    return context.images.get((await exchange.cluster.pullFromPeers(own, { signal }, missing)).imageId);
  } catch (error: unknown) {
    if (error !== missing) {
      throw error;
    }
    return undefined;
  }
}

/**
 * Has the registry confirm that the build's project may read an image, which a node may have pulled for another project.
 * Docker Hub's official images are all public.
 * @throws SwarmError `permission_denied`.
 */
export async function assertProjectMayRead(
  { context, images, request, signal }: Build,
  name: string,
  { id }: StoredImage,
): Promise<void> {
  if (request.imageScope === undefined) {
    return;
  }
  const reference = unwrap(parseReference(name));
  const repository = repositoryName(reference);
  if (
    repository.startsWith('docker.io/library/') ||
    isOnlyOnNodes(reference, context.images.registryNamesOf(id))
  ) {
    return;
  }
  const credentials = await request.credentials?.(reference.domain, repository);
  try {
    await images.registryDigest(formatReference(reference), defined({ credentials, signal }));
  } catch (cause: unknown) {
    signal.throwIfAborted();
    const { project } = request.imageScope;
    throw new SwarmError(
      'permission_denied',
      `the registry has not confirmed that project ${project} may use ${name}: ${errorMessage(cause)}; if the image is private, ask an administrator to run "swarm registry login --share-with ${project} ${reference.domain}"`,
      { cause },
    );
  }
}
