'use client';

import { useCallback, useEffect, useEffectEvent, useState } from 'react';

/** The last successful response of a polling query, and the error of the last attempt. */
export interface PollingResult<T> {
  readonly data: T | undefined;
  readonly error: unknown;
  /** Refetches immediately. */
  readonly reload: () => void;
}

/**
 * Fetches when `key` changes, and again `intervalMs` after each response, while the page is visible. Use it for
 * data that changes without a stream update. A fetcher that returns `last` causes no render.
 * With `hiddenIntervalMs`, a hidden page polls too.
 */
export function usePolling<T>(
  key: string | undefined,
  fetcher: (signal: AbortSignal, last: T | undefined) => Promise<T>,
  intervalMs: number | ((data: T | undefined) => number),
  hiddenIntervalMs?: number,
): PollingResult<T> {
  const [state, setState] = useState<{ readonly key?: string; readonly data?: T; readonly error?: unknown }>(
    {},
  );
  const [reloadCount, setReloadCount] = useState(0);
  const fetchData = useEffectEvent(fetcher);
  const delayAfter = useEffectEvent((data: T | undefined) =>
    typeof intervalMs === 'number' ? intervalMs : intervalMs(data),
  );
  useEffect(() => {
    if (key === undefined) {
      return undefined;
    }
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isDue = false;
    let last: T | undefined;
    const scheduleNext = (data: T | undefined) => {
      timer = setTimeout(() => {
        isDue = true;
        timer = hiddenIntervalMs === undefined ? undefined : setTimeout(poll, hiddenIntervalMs);
        pollIfVisible();
      }, delayAfter(data));
    };
    const poll = () => {
      isDue = false;
      clearTimeout(timer);
      fetchData(signal, last).then(
        (data) => {
          if (!signal.aborted) {
            if (last === undefined || data !== last) {
              setState({ key, data });
            }
            last = data;
            scheduleNext(data);
          }
        },
        (error: unknown) => {
          if (!signal.aborted) {
            setState((old) => (old.key === key ? { ...old, error } : { key, error }));
            last = undefined;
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
  }, [key, reloadCount, hiddenIntervalMs]);
  const reload = useCallback(() => {
    setReloadCount((old) => old + 1);
  }, []);
  const isCurrent = state.key === key;
  return { data: isCurrent ? state.data : undefined, error: isCurrent ? state.error : undefined, reload };
}
