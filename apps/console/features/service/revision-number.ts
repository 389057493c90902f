import type { ServiceRevisionView } from '@skep/contract';

/** Returns a revision's display number. Older managers do not send `number`. */
export function revisionNumber({ number, revision }: ServiceRevisionView): number {
  return number ?? revision;
}

/** Returns the display number of the revision that created tasks. It is undefined if they differ or it is unknown. */
export function revisionOfTasks(
  specVersions: readonly number[],
  revisions: readonly ServiceRevisionView[],
): number | undefined {
  const found = revisions.find(({ revision }) => revision === specVersions[0]);
  return found === undefined || new Set(specVersions).size > 1 ? undefined : revisionNumber(found);
}
