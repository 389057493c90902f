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

/** Narrower than 600 px: rows become cards, navigation moves to the bottom. */
export function useIsPhone(): boolean {
  return useMedia('(max-width: 599.9px)');
}

/** 1,280 px and wider: names fit beside the icons of the navigation. */
export function useHasRoom(): boolean {
  return useMedia('(min-width: 1280px)');
}
