import { sha256Hex } from '@skep/kernel';
import type { NodeImage } from '@skep/wire';

/** An image that a node would like to remove. */
export interface Candidate {
  readonly image: NodeImage;
  /** The nodes that have it and are ready. */
  readonly holders: readonly string[];
  /** It is needed under a digest that no registry has. */
  readonly isPinnedLocally?: boolean;
}

/**
 * The images that the cluster can do without on one node. What a registry or another node has can be had again. Of the rest,
 * somebody gave those with a name their name; what has none is left from builds, and goes unless something may run it yet.
 * With `isRequested`, a user wants them removed, and a name does not count.
 */
export function spareImages(
  nodeId: string,
  candidates: readonly Candidate[],
  isNeeded: (image: NodeImage) => boolean,
  isRequested = false,
): readonly string[] {
  return candidates
    .filter(({ image, holders, isPinnedLocally = false }) => {
      const { digests, manifest, names } = image;
      const isKeptElsewhere = holders.length > 1 && keeperOf(manifest, holders) !== nodeId;
      return (
        (digests.length > 0 && !isPinnedLocally) ||
        isKeptElsewhere ||
        ((isRequested || names.length === 0) && !isNeeded(image))
      );
    })
    .map(({ image }) => image.id);
}

/**
 * One of the holders does not remove it, so that two which ask at the same time, of two leaders even, do not both rely on the
 * other. Which one differs from image to image: no node keeps them all.
 */
function keeperOf(manifest: string, holders: readonly string[]): string | undefined {
  const rank = (nodeId: string): string => sha256Hex(Buffer.from(`${manifest} ${nodeId}`));
  return holders
    .map((nodeId) => ({ nodeId, rank: rank(nodeId) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))[0]?.nodeId;
}
