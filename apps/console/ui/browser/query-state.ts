'use client';

import { useSearchParams } from 'next/navigation';
import { useCallback, useEffect, useRef, useState } from 'react';

/** An upper bound for the router's delay in reporting a URL change, even on a busy machine. */
const ECHO_MS = 5_000;

/** Updates query parameters without adding a history entry. Empty values are removed. */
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
 * State that is synchronized with one query parameter. Updates replace the history entry, so that Back leaves the page
 * instead of undoing a keystroke.
 *
 * The value is local state, because the router can report a URL after the next keystroke, and an input bound to it
 * would lose characters. URL changes are adopted only if this hook did not cause them.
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
