import { isSwarmError } from '@skep/kernel';
import {
  formatPlatform,
  formatReference,
  normalizePlatform,
  parsePlatform,
  parseReferenceParts,
  repositoryName,
  type ImageName,
  type ImageReference,
  type Platform,
  type StoredImage,
} from '@skep/oci';
import type { NodeImage } from '@skep/wire';

const NAMES_MAX = 1000;
const NAME_LENGTH_MAX = 1024;

/** Converts an image to the form that is reported to the managers. */
export function toNodeImage(
  image: StoredImage,
  names: { readonly all: readonly string[]; readonly registry: readonly string[] },
): NodeImage {
  const { config, manifest } = image;
  const bounded = (each: readonly string[]): string[] =>
    each.filter((name) => name.length <= NAME_LENGTH_MAX).slice(0, NAMES_MAX);
  const createdAtMs = Date.parse(config.created);
  const tags = names.all.filter((name) => !name.includes('@'));
  const isUnnamed = tags.length + names.registry.length === 0 && image.repositories.length > 0;
  return {
    ...(isUnnamed ? { formerRepositories: bounded(image.repositories) } : {}),
    ...(Number.isNaN(createdAtMs) ? {} : { createdAtMs }),
    id: image.id,
    manifest: image.manifestDigest,
    names: bounded(tags),
    digests: bounded(names.registry),
    platform: formatPlatform(normalizePlatform(config)),
    sizeBytes: manifest.layers.reduce((sum, { size }) => sum + size, manifest.config.size),
  };
}

/**
 * Returns the local names of an image from another node: the requested reference, plus the registry's digest references
 * in the same repository. A reference to the image's manifest is marked as local unless a registry has it, because the
 * image may have been built on a node.
 */
export function fetchedImageNames(
  requested: ImageReference,
  manifest: string,
  registryNames: readonly string[],
): readonly ImageName[] {
  const repository = repositoryName(requested);
  const inRegistry = registryNames.flatMap((name): ImageName[] => {
    const parsed = parseReferenceParts(name);
    const digest = parsed.ok && repositoryName(parsed.value) === repository ? parsed.value.digest : undefined;
    return digest === undefined ? [] : [{ name: `${repository}@${digest}`, digest }];
  });
  const { digest } = requested;
  if (digest === undefined) {
    return [{ name: formatReference(requested), digest: manifest }, ...inRegistry];
  }
  const name = `${repository}@${digest}`;
  return inRegistry.some((each) => each.name === name)
    ? inRegistry
    : // An index digest always comes from a registry, because engines create no indexes.
      [{ name, digest, ...(digest === manifest ? { isLocal: true } : {}) }, ...inRegistry];
}

const FALLBACK_CODES: ReadonlySet<string> = new Set([
  'not_found',
  'unavailable',
  'permission_denied',
  'unauthenticated',
  'resource_exhausted',
]);

/**
 * Whether to try other nodes after a failed registry pull. Registries do not distinguish a missing image from a private
 * one, and nodes have images only for their own platform.
 */
export function shouldTryPeers(
  error: unknown,
  options: { readonly isRegistryOnly?: boolean; readonly platform?: string },
  hostPlatform: Platform,
): boolean {
  const platform =
    options.platform === undefined || options.platform === '' ? undefined : parsePlatform(options.platform);
  return (
    isSwarmError(error) &&
    FALLBACK_CODES.has(error.code) &&
    error.details['noSpace'] !== true &&
    options.isRegistryOnly !== true &&
    (platform === undefined ||
      (platform.ok && formatPlatform(platform.value) === formatPlatform(hostPlatform)))
  );
}

/** Whether an image that was found by digest has names only in other repositories. */
export function isOnlyInOtherRepositories(reference: ImageReference, names: readonly string[]): boolean {
  const repository = repositoryName(reference);
  return (
    reference.digest !== undefined &&
    names.length > 0 &&
    !names.some((name) => name.startsWith(`${repository}:`) || name.startsWith(`${repository}@`))
  );
}

/** Whether no registry is known to have the image in this repository, so that only nodes can resolve the reference. */
export function isOnlyOnNodes(reference: ImageReference, registryNames: readonly string[]): boolean {
  return !registryNames.some((name) => name.startsWith(`${repositoryName(reference)}@`));
}
