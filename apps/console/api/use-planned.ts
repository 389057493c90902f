'use client';

import { useAsk, type Asked } from './use-call.ts';

/**
 * Asks for the plan of a change a moment after it stopped changing. The plan before stays in sight meanwhile; beside a
 * refusal, or when there is nothing to plan, there is none: what it speaks of is no longer what would be done.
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
