'use client';

import { useCallback, useEffect, useRef, useState } from 'react';

import { deleteDraft, loadDraft, saveDraft } from './draft-store.ts';

const SAVE_AFTER_MS = 500;

export interface Draft<T> {
  readonly value: T;
  readonly set: (value: T) => void;
  /** When the draft was saved, if it was restored from an earlier visit. */
  readonly restoredAtMs: number | undefined;
  /** Deletes the draft and resets the value to the base. */
  readonly discard: () => void;
  /** Deletes the draft after it was applied. */
  readonly done: () => void;
}

function isJsonEqual(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/**
 * Editor state that survives reloads. It starts from the stored draft, or else from `base`, and ignores later stream
 * updates. `base` is `undefined` while loading.
 */
export function useDraft<T>(key: string, base: T | undefined): Draft<T | undefined> {
  const [value, setValue] = useState<T>();
  const [restoredAtMs, setRestoredAtMs] = useState<number>();
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const unsaved = useRef<T>(undefined);
  const baseRef = useRef(base);
  const hasBase = base !== undefined;
  /** The key that is already loaded. A base that disappears and returns must not restore older text. */
  const loadedKey = useRef<string>(undefined);
  useEffect(() => {
    baseRef.current = base;
  });

  useEffect(() => {
    if (!hasBase || loadedKey.current === key) {
      return undefined;
    }
    let isCurrent = true;
    void loadDraft<T>(key).then((draft) => {
      if (!isCurrent) {
        return;
      }
      loadedKey.current = key;
      const isUseful = draft !== undefined && !isJsonEqual(draft.value, baseRef.current);
      setValue(isUseful ? draft.value : baseRef.current);
      setRestoredAtMs(isUseful ? draft.savedAtMs : undefined);
    });
    return () => {
      isCurrent = false;
    };
  }, [key, hasBase]);

  const flush = useCallback(() => {
    clearTimeout(timer.current);
    timer.current = undefined;
    if (unsaved.current !== undefined) {
      const pending = unsaved.current;
      unsaved.current = undefined;
      void saveDraft(key, { value: pending, savedAtMs: Date.now() });
    }
  }, [key]);

  useEffect(() => {
    window.addEventListener('pagehide', flush);
    return () => {
      window.removeEventListener('pagehide', flush);
      flush();
    };
  }, [flush]);

  const set = useCallback(
    (next: T | undefined) => {
      setValue(next);
      unsaved.current = next;
      timer.current ??= setTimeout(flush, SAVE_AFTER_MS);
    },
    [flush],
  );
  const done = useCallback(() => {
    clearTimeout(timer.current);
    timer.current = undefined;
    unsaved.current = undefined;
    setRestoredAtMs(undefined);
    void deleteDraft(key);
  }, [key]);
  const discard = useCallback(() => {
    done();
    setValue(baseRef.current);
  }, [done]);
  return { value, set, restoredAtMs, discard, done };
}
