import { sha256Hex } from '@skep/kernel';
import type { NodeImage } from '@skep/wire';

import type { Copy } from './image-index.ts';

/** An image that a node proposes to remove. */
export interface Candidate {
  readonly image: NodeImage;
  /** Its copies on ready nodes. */
  readonly copies: readonly Copy[];
  /** It is needed under its digest, so one node keeps it even if a registry has it. */
  readonly isPinned?: boolean;
}

/**
 * Returns the images that a node can safely remove. An image in a registry or on another node can be fetched again. Of
 * the rest, tagged images are retained, and untagged build leftovers are removed unless they are needed.
 *
 * Garbage collection also retains the last copy of a needed image, and of a tag that no registry has. With
 * `isRequested`, a user has requested the removal, so a tag does not protect an image.
 */
export function spareImages(
  nodeId: string,
  candidates: readonly Candidate[],
  isNeeded: (image: NodeImage) => boolean,
  isRequested = false,
): readonly string[] {
  return candidates
    .filter(({ image, copies, isPinned = false }) => {
      const tags = isRequested ? [] : localTagsOf(image);
      // A node without the tags could remove its copy as a leftover.
      const holders = copies
        .filter((copy) => tags.every((tag) => copy.image.names.includes(tag)))
        .map((copy) => copy.nodeId);
      if (holders.length > 1 && retainingNode(image.manifest, holders) !== nodeId) {
        return true;
      }
      return (
        !isPinned && tags.length === 0 && ((isRequested && image.digests.length > 0) || !isNeeded(image))
      );
    })
    .map(({ image }) => image.id);
}

/** Returns the tags of repositories in which no registry is known to have the image. */
function localTagsOf({ names, digests }: NodeImage): readonly string[] {
  return names.filter(
    (name) => !digests.some((digest) => digest.startsWith(`${name.slice(0, name.lastIndexOf(':'))}@`)),
  );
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
