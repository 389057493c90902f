'use client';

import { useSearchParams } from 'next/navigation';
import { useCallback, useEffect, useRef, useState } from 'react';

/** Longer than any address takes to come back from the router, even on a busy machine. */
const ECHO_MS = 5_000;

/** Changes parameters of the address without a new entry in the history; empty ones leave it. */
export function replaceQuery(changes: Readonly<Record<string, string>>): void {
  const params = new URLSearchParams(window.location.search);
  for (const [key, value] of Object.entries(changes)) {
    if (value === '') {
      params.delete(key);
    } else {
      params.set(key, value);
    }
  }
  const text = params.toString();
  window.history.replaceState(null, '', text === '' ? window.location.pathname : `?${text}`);
}

/**
 * One parameter of the address. Setting it replaces the entry, so that Back leaves the page and not the keystroke.
 *
 * The value is state of its own, because the router tells a new address later than the next key may come: an input
 * bound to the address would lose letters. What the address says is taken over only when it is not our own echo.
 */
export function useQueryState(key: string, initial = ''): readonly [string, (value: string) => void] {
  const told = useSearchParams().get(key) ?? initial;
  const [value, setValue] = useState(told);
  const awaited = useRef<{ readonly value: string; readonly timer: ReturnType<typeof setTimeout> }>(
    undefined,
  );

  useEffect(() => {
    if (awaited.current === undefined) {
      setValue(told);
    } else if (awaited.current.value === told) {
      clearTimeout(awaited.current.timer);
      awaited.current = undefined;
    }
  }, [told]);
  useEffect(
    () => () => {
      clearTimeout(awaited.current?.timer);
    },
    [],
  );

  const set = useCallback(
    (next: string) => {
      setValue(next);
      clearTimeout(awaited.current?.timer);
      const timer = setTimeout(() => {
        awaited.current = undefined;
      }, ECHO_MS);
      awaited.current = { value: next, timer };
      replaceQuery({ [key]: next === initial ? '' : next });
    },
    [key, initial],
  );
  return [value, set];
}
