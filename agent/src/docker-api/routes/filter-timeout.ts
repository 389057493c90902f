import type { Filters } from '@skep/docker-api';
import { SwarmError, isSwarmError } from '@skep/kernel';

import { withSyncTimeout } from '../../process/sync-timeout.ts';

const BACKTRACKING = /[*+?{|]/;
const PORT_RANGE = /-/;

/** The values that can be slow to match, by filter. Other requests skip the timeout, which starts a thread. */
const EXPENSIVE_VALUES = { name: BACKTRACKING, id: BACKTRACKING, publish: PORT_RANGE, expose: PORT_RANGE };

/** Runs `select`, which applies `filters`. @throws SwarmError `invalid_argument` if that takes too long. */
export function withFilterTimeout<T>(filters: Filters, select: () => T): T {
  const expensive = Object.entries(EXPENSIVE_VALUES)
    .filter(([key, syntax]) => filters.get(key)?.some((value) => syntax.test(value)) === true)
    .map(([key]) => key);
  if (expensive.length === 0) {
    return select();
  }
  try {
    return withSyncTimeout(select);
  } catch (cause: unknown) {
    const message = `filter '${expensive.join("' or '")}' is too slow to match; use a simpler value`;
    throw isSwarmError(cause) ? cause : new SwarmError('invalid_argument', message, { cause });
  }
}
