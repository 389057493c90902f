// The console imports this module on every page, so it must load neither zod nor the settings registry.
import type { Standby, VolumeSet } from './volume-set.ts';

/** Whether a standby is reachable and has a complete state. */
export const isPromotable = ({ state }: Pick<Standby, 'state'>): boolean =>
  state === 'current' || state === 'lagging';

/** Whether the data of a set was removed or replaced. The set exists only until its standbys are deleted. */
export const isRetiredSet = ({ primaryId, standbysWanted }: VolumeSet): boolean =>
  primaryId === undefined && standbysWanted === 0;
