import { useSyncExternalStore } from 'react';

/** One timer serves the page, so that all relative times update together, once a second. */
const listeners = new Set<() => void>();
let timer: ReturnType<typeof setInterval> | undefined;
let nowMs = Date.now();
let skewMs = 0;

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  timer ??= setInterval(() => {
    nowMs = Date.now() + skewMs;
    for (const each of listeners) {
      each();
    }
  }, 1_000);
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) {
      clearInterval(timer);
      timer = undefined;
    }
  };
}

/** Sets the offset to the managers' clock, so that a wrong browser clock does not show times in the future. */
export function setClockSkew(milliseconds: number): void {
  skewMs = milliseconds;
  nowMs = Date.now() + skewMs;
}

/** Returns the managers' time in milliseconds, rounded down to `everyMs`. Rerenders only when that value changes. */
export function useNow(everyMs: number): number {
  return useAtTime(everyMs, (atMs) => atMs);
}

/** React reads a snapshot several times, and requires the same value each time. */
function snapshotOf<T>(everyMs: number, read: (nowMs: number) => T): () => T {
  let last: { readonly atMs: number; readonly value: T } | undefined;
  return () => {
    const atMs = nowMs - (nowMs % everyMs);
    last = last?.atMs === atMs ? last : { atMs, value: read(atMs) };
    return last.value;
  };
}

/** Returns `read` of the time that `useNow` would return. A tick rerenders only if it changes the result. */
export function useAtTime<T>(everyMs: number, read: (nowMs: number) => T): T {
  return useSyncExternalStore(subscribe, snapshotOf(everyMs, read), () => read(0));
}
