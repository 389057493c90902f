import { type ServiceView } from '@skep/contract';
import { imagesOf, liveSpecs, retainedSpecs } from '@skep/model';
import { familiarReference, parseReferenceParts } from '@skep/oci';

import type { ImageApi, ImageDetails } from '../../engine/api/image-api.ts';
import type { DockerApiContext } from '../context.ts';
import { IN_ALL_PROJECTS } from './other-projects.ts';

/**
 * The images that the cluster needs on this node, by id, each with the reason. The leader decides; a manager also lists
 * the services, to name the one that needs an image.
 */
export async function neededImages(
  context: DockerApiContext,
  imageIds: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  return explainLastCopies(context, await context.engine.images.lastCopies(imageIds));
}

async function explainLastCopies(
  context: DockerApiContext,
  { ids, isConfirmed }: Awaited<ReturnType<ImageApi['lastCopies']>>,
): Promise<ReadonlyMap<string, string>> {
  if (!isConfirmed) {
    const reason =
      'no registry has this image, and no leader is available to confirm that no service needs it';
    return new Map(ids.map((id) => [id, reason]));
  }
  const services = ids.length === 0 ? [] : await listServices(context);
  const needed = new Map<string, string>();
  for (const id of ids) {
    // A client with a certificate may not see the service that needs the image.
    const fallback = context.remote === undefined ? undefined : 'a service or a rollback needs';
    const user = userOf(await context.engine.images.inspect(id), services) ?? fallback;
    if (user !== undefined) {
      needed.set(id, `no registry has this image, and ${user} the copy on this node`);
    }
  }
  return needed;
}

/** Returns the IDs of the images that a prune keeps. Unlike a removal by name, it also keeps those from a registry. */
export async function imagesToKeep(
  context: DockerApiContext,
  imageIds: readonly string[],
): Promise<ReadonlySet<string>> {
  const { images } = context.engine;
  const [localOnly, all] = await Promise.all([
    images.lastCopies(imageIds),
    images.lastCopies(imageIds, true),
  ]);
  const needed = await explainLastCopies(context, localOnly);
  return new Set([...needed.keys(), ...all.ids.filter((id) => !localOnly.ids.includes(id))]);
}

async function listServices({ node, swarm }: DockerApiContext): Promise<readonly ServiceView[] | undefined> {
  if (!(await node.info()).isManager) {
    return undefined;
  }
  return swarm.call('listServices', { headers: IN_ALL_PROJECTS }).then(
    ({ items }) => items,
    () => undefined,
  );
}

function userOf(image: ImageDetails, services: readonly ServiceView[] | undefined): string | undefined {
  const isUsedBy = (spec: ServiceView['spec']): boolean =>
    imagesOf(spec.task.container).some((name) => isReferenceTo(image, name));
  const current = services?.find((service) => liveSpecs(service).some(isUsedBy));
  if (current !== undefined) {
    return `service ${current.spec.name} needs`;
  }
  const previous = services?.find((service) => retainedSpecs(service).some(isUsedBy));
  if (previous !== undefined) {
    return `a rollback of service ${previous.spec.name} needs`;
  }
  // The leader keeps an image without a name only if a service or a stack revision refers to its digest.
  return image.tags.length === 0 || services === undefined ? 'a service or a rollback needs' : undefined;
}

function isReferenceTo({ id, tags, manifestDigest }: ImageDetails, text: string): boolean {
  const parsed = parseReferenceParts(text);
  if (!parsed.ok || text === id) {
    return text === id;
  }
  const { digest, tag = 'latest' } = parsed.value;
  return digest === undefined
    ? tags.includes(familiarReference({ ...parsed.value, tag }))
    : digest === manifestDigest;
}
