import { retainedImages } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { NodeImage } from '@skep/wire';

import { fullTag, parseImageName } from './image-name.ts';

/** The images that services run, would roll back to, or that a stored stack revision references. */
export interface NeededImages {
  readonly digests: ReadonlySet<string>;
  /** The normalized references without a digest. */
  readonly names: ReadonlySet<string>;
  /** The digests and names of services, by repository. */
  readonly repositories: ReadonlyMap<string, readonly string[]>;
  /** What may be a digest or a tag in the Compose file of a stack revision: `sha256:...` or `:1.2`. */
  readonly mentions: ReadonlySet<string>;
}

/** Joins the matches into a new string, because a substring would keep the entire file in memory. */
const mentionsIn = (text: string): string => [...new Set(text.match(/sha256:[\w-]+|:\w[\w.-]*/g))].join(' ');

/**
 * @param readCopy decodes a stored stack revision
 * @param cache the mentions by stored object, so that repeated calls decode only new revisions
 */
export function neededImages(
  tx: ReadTx,
  readCopy: (packed: string) => string,
  cache: WeakMap<object, string> = new WeakMap(),
): NeededImages {
  const images = retainedImages(tx);
  const references = images.map(({ image }) => parseImageName(image));
  const digests = [...references, ...images].flatMap(({ digest }) => digest ?? []);
  const names = references.filter(({ digest }) => digest === undefined).map(fullTag);
  const mentionsOf = (stored: object, read: () => string): string[] => {
    const found = cache.get(stored) ?? mentionsIn(read());
    cache.set(stored, found);
    return found.split(' ');
  };
  const mentions = tx
    .list('stack')
    .flatMap((stack) => [
      ...mentionsOf(stack, () => stack.source ?? ''),
      ...(stack.copies ?? []).flatMap((copy) => mentionsOf(copy, () => readCopy(copy.packed))),
    ]);
  const byRepository = Map.groupBy(references, ({ repository }) => repository);
  const repositories = new Map(
    [...byRepository].map(([name, each]) => [name, each.map((one) => one.digest ?? fullTag(one))]),
  );
  return { digests: new Set(digests), names: new Set(names), repositories, mentions: new Set(mentions) };
}

export const isNeeded = (
  { digests, names, mentions }: NeededImages,
  { manifest, names: imageNames, digests: repoDigests }: NodeImage,
): boolean =>
  digests.has(manifest) ||
  imageNames.some((name) => names.has(name)) ||
  mentions.has(manifest) ||
  repoDigests.some((name) => mentions.has(name.slice(name.indexOf('@') + 1)));

/** Whether a registry has this exact manifest. A push compresses local layers, which gives the image another digest. */
export const isManifestInRegistry = ({ manifest, digests }: NodeImage): boolean =>
  digests.some((name) => name.endsWith(`@${manifest}`));

/** Whether a revision has the digest of a pulled image. Registries delete an image once its tag has moved. */
export const hasNeededDigest = (
  needs: NeededImages,
  { digests }: { readonly digests: readonly string[] },
): boolean => digests.some((name) => needs.digests.has(name.slice(name.indexOf('@') + 1)));

/** Whether a service or a stack revision refers to an image by a digest that its registry lacks, or may lose. */
export const isPinned = (needs: NeededImages, image: NodeImage): boolean =>
  hasNeededDigest(needs, image) || (!isManifestInRegistry(image) && isNeeded(needs, { ...image, names: [] }));

/**
 * Whether services have moved on from every tag of an image to a newer image of that repository, and no stack revision
 * has one of the tags.
 * @param imagesBy returns the images that nodes have under a digest or a full tag
 */
export function isSuperseded(
  { repositories, mentions }: NeededImages,
  { names, createdAtMs = Infinity }: NodeImage,
  imagesBy: (key: string) => readonly NodeImage[],
): boolean {
  return names.every((name) => {
    const { repository, tag = '' } = parseImageName(name);
    return (
      (repositories.get(repository) ?? []).some((key) =>
        imagesBy(key).some((needed) => (needed.createdAtMs ?? 0) > createdAtMs),
      ) && !mentions.has(`:${tag}`)
    );
  });
}
