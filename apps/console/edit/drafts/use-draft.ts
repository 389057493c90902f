'use client';

import { useCallback, useEffect, useRef, useState } from 'react';

import { hasLostSecrets, heldDraft, holdSecrets, releaseSecrets } from './draft-secrets.ts';
import { loadDraft, saveDraft } from './draft-store.ts';

const SAVE_AFTER_MS = 500;

export interface Draft<T> {
  readonly value: T;
  readonly set: (value: T) => void;
  /** When the draft was saved, if it was restored from an earlier visit. */
  readonly restoredAtMs: number | undefined;
  /** Whether the value contains secrets, which a reload would lose. */
  readonly hasSecrets: boolean;
  /** Whether the secrets of an earlier visit are gone. */
  readonly lostSecrets: boolean;
  /** Deletes the draft and resets the value to the base. */
  readonly discard: () => void;
  /** Deletes the draft after it was applied. */
  readonly done: () => void;
}

/** Returns a value without its secrets. It must be a stable function. */
export type Redact<T> = (value: T) => T;

const unchanged = <T>(value: T): T => value;

function isJsonEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/**
 * Editor state that survives reloads. It starts from the stored draft, or else from `base`, and ignores later stream
 * updates. `base` is `undefined` while loading. What `redact` removes is kept in memory only.
 */
export function useDraft<T>(
  key: string,
  base: T | undefined,
  redact: Redact<T> = unchanged,
): Draft<T | undefined> {
  const [value, setValue] = useState<T>();
  const [restoredAtMs, setRestoredAtMs] = useState<number>();
  const [lostSecrets, setLostSecrets] = useState(false);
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
    void loadDraft<T>(key).then((stored) => {
      if (!isCurrent) {
        return;
      }
      loadedKey.current = key;
      const draft = heldDraft<T>(key) ?? stored;
      const isEdited = draft !== undefined && !isJsonEqual(redact(draft.value), baseRef.current);
      setValue(draft === undefined ? baseRef.current : draft.value);
      setRestoredAtMs(isEdited ? draft.savedAtMs : undefined);
      setLostSecrets(hasLostSecrets(key));
    });
    return () => {
      isCurrent = false;
    };
  }, [key, hasBase, redact]);

  const flush = useCallback(() => {
    clearTimeout(timer.current);
    timer.current = undefined;
    if (unsaved.current !== undefined) {
      const pending = unsaved.current;
      unsaved.current = undefined;
      const isEdited = !isJsonEqual(pending, baseRef.current);
      void saveDraft(key, isEdited ? { value: pending, savedAtMs: Date.now() } : undefined);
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
      unsaved.current = next === undefined ? undefined : redact(next);
      if (isJsonEqual(unsaved.current, next)) {
        releaseSecrets(key);
      } else {
        holdSecrets(key, { value: next, savedAtMs: Date.now() });
      }
      timer.current ??= setTimeout(flush, SAVE_AFTER_MS);
    },
    [flush, key, redact],
  );
  const done = useCallback(() => {
    clearTimeout(timer.current);
    timer.current = undefined;
    unsaved.current = undefined;
    setRestoredAtMs(undefined);
    releaseSecrets(key);
    void saveDraft(key, undefined);
  }, [key]);
  const discard = useCallback(() => {
    done();
    setLostSecrets(false);
    setValue(baseRef.current);
  }, [done]);
  const hasSecrets = value !== undefined && !isJsonEqual(redact(value), value);
  return { value, set, restoredAtMs, hasSecrets, lostSecrets, discard, done };
}
