'use client';

import { useQuery, type QueryResult } from './use-request.ts';

/**
 * Debounced query for the plan of a change. The previous plan stays visible while loading. It is cleared after an error
 * or without a key, because it would be misleading.
 */
export function usePlanQuery<T>(
  key: string | undefined,
  fetcher: (signal: AbortSignal) => Promise<T>,
  debounceMs: number,
): QueryResult<T> {
  const result = useQuery<T>(key, async (signal) => {
    await new Promise((resolve) => setTimeout(resolve, debounceMs));
    signal.throwIfAborted();
    return fetcher(signal);
  });
  return key === undefined || result.error !== undefined ? { ...result, data: undefined } : result;
}
