import { sha256Hex } from '@skep/kernel';
import type { NodeImage } from '@skep/wire';

/** An image that a node proposes to remove. */
export interface Candidate {
  readonly image: NodeImage;
  /** The ready nodes that have it. */
  readonly holders: readonly string[];
  /** It is needed under its digest, so one node keeps it even if a registry has it. */
  readonly isPinned?: boolean;
}

/**
 * Returns the images that a node can safely remove. An image in a registry or on another node can be fetched again. Of
 * the rest, tagged images are retained, and untagged build leftovers are removed unless they are needed. With
 * `isRequested`, a user has requested the removal, so a tag does not protect an image.
 */
export function spareImages(
  nodeId: string,
  candidates: readonly Candidate[],
  isNeeded: (image: NodeImage) => boolean,
  isRequested = false,
): readonly string[] {
  return candidates
    .filter(({ image, holders, isPinned = false }) => {
      const { digests, manifest, names } = image;
      const isKeptElsewhere = holders.length > 1 && retainingNode(manifest, holders) !== nodeId;
      return (
        (digests.length > 0 && !isPinned) ||
        isKeptElsewhere ||
        ((isRequested || names.length === 0) && !isPinned && !isNeeded(image))
      );
    })
    .map(({ image }) => image.id);
}

/**
 * Chooses the node that retains an image, by rendezvous hashing. Two nodes that prune concurrently, even under
 * different leaders, thus cannot each rely on the other's copy. The choice varies by image.
 */
function retainingNode(manifest: string, holders: readonly string[]): string | undefined {
  const rank = (nodeId: string): string => sha256Hex(Buffer.from(`${manifest} ${nodeId}`));
  return holders
    .map((nodeId) => ({ nodeId, rank: rank(nodeId) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))[0]?.nodeId;
}
