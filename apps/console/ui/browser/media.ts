'use client';

import { useCallback, useSyncExternalStore } from 'react';

function useMedia(query: string): boolean {
  const subscribe = useCallback(
    (listener: () => void) => {
      const media = matchMedia(query);
      media.addEventListener('change', listener);
      return () => {
        media.removeEventListener('change', listener);
      };
    },
    [query],
  );
  return useSyncExternalStore(
    subscribe,
    () => matchMedia(query).matches,
    () => false,
  );
}

/** Returns true below 600 px, where rows become cards and the navigation moves to the bottom. */
export function useIsPhone(): boolean {
  return useMedia('(max-width: 599.9px)');
}

/** Returns true from 1,280 px, where the sidebar shows labels next to its icons. */
export function useIsWide(): boolean {
  return useMedia('(min-width: 1280px)');
}
