'use client';

import { useEffect, useState } from 'react';

/** Typical delay until a change appears in the history. */
export const HISTORY_LAG_MS = 1_500;

/**
 * Returns true once `version` has been unchanged for the history lag. The history is written asynchronously, so callers
 * refetch when this turns true.
 */
export function useWritten(version: number | undefined): boolean {
  const [written, setWritten] = useState<number>();
  useEffect(() => {
    const timer = setTimeout(() => {
      setWritten(version);
    }, HISTORY_LAG_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [version]);
  return written === version;
}
