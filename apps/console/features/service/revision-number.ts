import type { ServiceRevisionView } from '@skep/contract';

/** Returns a revision's display number. Older managers do not send `number`. */
export function revisionNumber({ number, revision }: ServiceRevisionView): number {
  return number ?? revision;
}
