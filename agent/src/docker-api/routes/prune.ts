import { checkFilters, parseRequestTimeMs, type Filters } from '@skep/docker-api';
import { SwarmError, parseDurationMs } from '@skep/kernel';

/**
 * Returns the time before which an object must have been created to be pruned. `until` is a timestamp or an age such as
 * `24h`. Without it there is no limit.
 * @throws SwarmError `invalid_argument` for an unknown filter or an invalid time.
 */
export function pruneCutoff(filters: Filters, accepted: readonly string[], nowMs: number): number {
  checkFilters(filters, accepted);
  const until = filters.get('until') ?? [];
  if (until.length > 1) {
    throw new SwarmError('invalid_argument', 'more than one until filter specified');
  }
  const text = until[0];
  if (text === undefined) {
    return Number.POSITIVE_INFINITY;
  }
  const time = parseRequestTimeMs(text);
  if (time.ok) {
    return time.value;
  }
  const duration = parseDurationMs(text);
  if (!duration.ok) {
    throw time.error;
  }
  return nowMs - duration.value;
}
