export { isPromotable } from '@skep/model/standby';

/** Formats the time of a replicated state in UTC, to the second. */
// oxlint-disable-next-line no-restricted-globals -- It formats the given time, and reads no clock.
export const formatStateTime = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+/, '');
