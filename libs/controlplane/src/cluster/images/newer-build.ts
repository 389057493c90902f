import type { Copy } from './image-index.ts';
import type { ImageName } from './image-name.ts';
import { resolveTag, platformOfImage } from './tag-resolution.ts';

/**
 * Returns the copies of the local build that has superseded a pinned image under its tag; empty if there is none.
 * `pinned` are the copies of the image with the digest, `tagged` those that have the tag now. Once the pinned image
 * has lost the tag everywhere, build times do not matter: a build from the cache can be older and still be intended.
 */
export function newerBuild(
  name: ImageName,
  pinned: readonly Copy[],
  tagged: readonly Copy[],
): readonly Copy[] {
  const [own] = pinned;
  if (own === undefined) {
    return [];
  }
  const hasTag = tagged.some(({ image }) => image.id === own.image.id);
  const builtMs = ({ image }: Copy): number => image.createdAtMs ?? Number.MAX_SAFE_INTEGER;
  const candidates = tagged.filter(
    (copy) =>
      copy.image.id !== own.image.id &&
      platformOfImage(copy) === platformOfImage(own) &&
      resolveTag(name, [copy]).is === 'image' &&
      (!hasTag || builtMs(copy) >= (own.image.createdAtMs ?? 0)),
  );
  const [newest] = candidates.toSorted((a, b) => builtMs(b) - builtMs(a));
  return candidates.filter(({ image }) => image.id === newest?.image.id);
}
