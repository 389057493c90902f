'use client';

import { useCallback, useEffect, useRef, useState } from 'react';

/** The last successful response of a polling query, and the error of the last attempt. */
export interface Polled<T> {
  readonly data: T | undefined;
  readonly error: unknown;
  /** Refetches immediately. */
  readonly reload: () => void;
}

/**
 * Fetches when `key` changes, and again `intervalMs(data)` after each response, while the page is visible. Use it for
 * data that changes without a stream update.
 */
export function usePolled<T>(
  key: string | undefined,
  ask: (signal: AbortSignal) => Promise<T>,
  everyMs: (data: T | undefined) => number,
): Polled<T> {
  const [state, setState] = useState<{ readonly key?: string; readonly data?: T; readonly error?: unknown }>(
    {},
  );
  const [turn, setTurn] = useState(0);
  const latest = useRef({ ask, everyMs });
  useEffect(() => {
    latest.current = { ask, everyMs };
  });
  useEffect(() => {
    if (key === undefined) {
      return undefined;
    }
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isDue = false;
    const next = (data: T | undefined) => {
      timer = setTimeout(() => {
        isDue = true;
        askIfSeen();
      }, latest.current.everyMs(data));
    };
    const askNow = () => {
      isDue = false;
      latest.current.ask(signal).then(
        (data) => {
          if (!signal.aborted) {
            setState({ key, data });
            next(data);
          }
        },
        (error: unknown) => {
          if (!signal.aborted) {
            setState((old) => (old.key === key ? { ...old, error } : { key, error }));
            next(undefined);
          }
        },
      );
    };
    const askIfSeen = () => {
      if (isDue && !document.hidden) {
        askNow();
      }
    };
    askNow();
    document.addEventListener('visibilitychange', askIfSeen);
    return () => {
      controller.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', askIfSeen);
    };
  }, [key, turn]);
  const reload = useCallback(() => {
    setTurn((old) => old + 1);
  }, []);
  const isHere = state.key === key;
  return { data: isHere ? state.data : undefined, error: isHere ? state.error : undefined, reload };
}
