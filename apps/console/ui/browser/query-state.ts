'use client';

import { useSearchParams } from 'next/navigation';
import { useCallback, useEffect, useRef, useState } from 'react';

/** An upper bound for the router's delay in reporting a URL change, even on a busy machine. */
const ECHO_TIMEOUT_MS = 5_000;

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
  const urlValue = useSearchParams().get(key) ?? initial;
  const [value, setValue] = useState(urlValue);
  const pending = useRef<{ readonly value: string; readonly timer: ReturnType<typeof setTimeout> }>(
    undefined,
  );

  useEffect(() => {
    if (pending.current === undefined) {
      setValue(urlValue);
    } else if (pending.current.value === urlValue) {
      clearTimeout(pending.current.timer);
      pending.current = undefined;
    }
  }, [urlValue]);
  useEffect(
    () => () => {
      clearTimeout(pending.current?.timer);
    },
    [],
  );

  const set = useCallback(
    (next: string) => {
      setValue(next);
      clearTimeout(pending.current?.timer);
      const timer = setTimeout(() => {
        pending.current = undefined;
      }, ECHO_TIMEOUT_MS);
      pending.current = { value: next, timer };
      replaceQuery({ [key]: next === initial ? '' : next });
    },
    [key, initial],
  );
  return [value, set];
}
