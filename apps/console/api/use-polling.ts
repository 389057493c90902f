'use client';

import { useCallback, useEffect, useRef, useState } from 'react';

/** The last successful response of a polling query, and the error of the last attempt. */
export interface PollingResult<T> {
  readonly data: T | undefined;
  readonly error: unknown;
  /** Refetches immediately. */
  readonly reload: () => void;
}

/**
 * Fetches when `key` changes, and again `intervalMs` after each response, while the page is visible. Use it for
 * data that changes without a stream update.
 */
export function usePolling<T>(
  key: string | undefined,
  fetcher: (signal: AbortSignal) => Promise<T>,
  intervalMs: number | ((data: T | undefined) => number),
): PollingResult<T> {
  const [state, setState] = useState<{ readonly key?: string; readonly data?: T; readonly error?: unknown }>(
    {},
  );
  const [reloadCount, setReloadCount] = useState(0);
  const latest = useRef({ fetcher, intervalMs });
  useEffect(() => {
    latest.current = { fetcher, intervalMs };
  });
  useEffect(() => {
    if (key === undefined) {
      return undefined;
    }
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isDue = false;
    const scheduleNext = (data: T | undefined) => {
      const interval = latest.current.intervalMs;
      const delayMs = typeof interval === 'number' ? interval : interval(data);
      timer = setTimeout(() => {
        isDue = true;
        pollIfVisible();
      }, delayMs);
    };
    const poll = () => {
      isDue = false;
      latest.current.fetcher(signal).then(
        (data) => {
          if (!signal.aborted) {
            setState({ key, data });
            scheduleNext(data);
          }
        },
        (error: unknown) => {
          if (!signal.aborted) {
            setState((old) => (old.key === key ? { ...old, error } : { key, error }));
            scheduleNext(undefined);
          }
        },
      );
    };
    const pollIfVisible = () => {
      if (isDue && !document.hidden) {
        poll();
      }
    };
    poll();
    document.addEventListener('visibilitychange', pollIfVisible);
    return () => {
      controller.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', pollIfVisible);
    };
  }, [key, reloadCount]);
  const reload = useCallback(() => {
    setReloadCount((old) => old + 1);
  }, []);
  const isCurrent = state.key === key;
  return { data: isCurrent ? state.data : undefined, error: isCurrent ? state.error : undefined, reload };
}
