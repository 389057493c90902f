import type { Migration } from '../migration.ts';
import { addressPools } from './address-pools.ts';
import { clusterSettings } from './cluster-settings.ts';
import { seccompProfiles } from './seccomp-profiles.ts';
import { stoppedJobs } from './stopped-jobs.ts';
import { updateStatuses } from './update-statuses.ts';
import { volumeBindings } from './volume-bindings.ts';

/** Converts the state of 0.1.0 to 0.4.0. These releases stored one format, and read each other's objects unconverted. */
export const LEVEL_9: Migration = {
  level: 9,
  steps: [addressPools, clusterSettings, seccompProfiles, stoppedJobs, updateStatuses, volumeBindings],
};
