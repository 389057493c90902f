'use client';

import { useEffect, useState } from 'react';

/** Typical delay until a change appears in the history. */
const HISTORY_LAG_MS = 1_500;

/**
 * Returns true once `version` has been unchanged for the history lag. The history is written asynchronously, so callers
 * refetch when this turns true.
 */
export function useHistoryCaughtUp(version: number | undefined): boolean {
  const [settledVersion, setSettledVersion] = useState<number>();
  useEffect(() => {
    const timer = setTimeout(() => {
      setSettledVersion(version);
    }, HISTORY_LAG_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [version]);
  return settledVersion === version;
}
