import type { Standby } from '@skep/model';

/** Whether a standby is reachable and has a complete state. */
export const isPromotable = ({ state }: Pick<Standby, 'state'>): boolean =>
  state === 'current' || state === 'lagging';

/** Formats the time of a replicated state in UTC, to the second. */
export const formatStateTime = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+/, '');
