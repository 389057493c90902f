import type { Migration } from '../migration.ts';
import { revisionStates } from './revision-states.ts';
import { slotSeats } from './slot-seats.ts';
import { stackReleases } from './stack-releases.ts';

/** Records the state of releases, which earlier levels left to be inferred. */
export const LEVEL_10: Migration = {
  level: 10,
  steps: [revisionStates, slotSeats, stackReleases],
};
