/** The latest assignment of a tag by a build or upload through a manager. */
export interface TagAssignment {
  readonly owner: string;
  readonly imageId: string;
}

export interface TagFacts {
  /** Who wants to assign the tag. */
  readonly owner: string;
  readonly assignment: TagAssignment | undefined;
  /** The image that has the tag on this node. */
  readonly currentImageId: string | undefined;
  /** A service that uses the tag. */
  readonly usedBy: string | undefined;
}

export type TagDecision =
  | { readonly is: 'own' }
  /** Nothing in the cluster claims the tag, but a registry may have it. */
  | { readonly is: 'unclaimed' }
  | { readonly is: 'taken'; readonly reason: string };

/** Decides whether a user without the permission `image.write` may assign a tag on this node. */
export function decideTag({ owner, assignment, currentImageId, usedBy }: TagFacts): TagDecision {
  if (assignment?.owner === owner && assignment.imageId === (currentImageId ?? assignment.imageId)) {
    return { is: 'own' };
  }
  if (usedBy !== undefined) {
    return { is: 'taken', reason: `service ${usedBy} uses it` };
  }
  return currentImageId === undefined
    ? { is: 'unclaimed' }
    : { is: 'taken', reason: 'it belongs to an image that was pulled, or built for another user or stack' };
}
