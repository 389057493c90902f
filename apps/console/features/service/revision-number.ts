import type { ServiceRevisionView } from '@skep/contract';
import type { ServiceSummary } from '@skep/reasons';

import type { ServiceRow } from '../../live/rows.ts';

/** Returns a revision's display number: that of its stack, its own, or else its ID. */
export function revisionNumber({ release, number, revision }: ServiceRevisionView): number | string {
  return release ?? number ?? revision;
}

/** Returns the display number of the revision that created tasks. It is undefined if they differ or it is unknown. */
export function revisionOfTasks(
  specVersions: readonly number[],
  revisions: readonly ServiceRevisionView[],
): number | string | undefined {
  const found = revisions.find(({ revision }) => revision === specVersions[0]);
  return found === undefined || new Set(specVersions).size > 1 ? undefined : revisionNumber(found);
}

/**
 * Returns the version of the spec that serves. That is the last good one for as long as one of its tasks runs. It is
 * undefined if no task is healthy, and for a job.
 */
export function liveVersionOf(
  { specVersion, lastGood }: Pick<ServiceRow, 'specVersion' | 'lastGood'>,
  { healthy, isJob, slots }: Pick<ServiceSummary, 'healthy' | 'isJob' | 'slots'>,
): number | undefined {
  const good = lastGood?.specVersion ?? 0;
  const hasOldTask = slots.some(({ serving }) => serving !== undefined && serving.specVersion <= good);
  return healthy === 0 || isJob ? undefined : hasOldTask ? good : specVersion;
}
