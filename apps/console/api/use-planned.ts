'use client';

import { useAsk, type Asked } from './use-call.ts';

/**
 * Debounced query for the plan of a change. The previous plan stays visible while loading. It is cleared after an error
 * or without a key, because it would be misleading.
 */
export function usePlanned<T>(
  key: string | undefined,
  ask: (signal: AbortSignal) => Promise<T>,
  afterMs: number,
): Asked<T> {
  const asked = useAsk<T>(key, async (signal) => {
    await new Promise((resolve) => setTimeout(resolve, afterMs));
    signal.throwIfAborted();
    return ask(signal);
  });
  return key === undefined || asked.error !== undefined ? { ...asked, data: undefined } : asked;
}
