'use client';

import { useSyncExternalStore } from 'react';

/**
 * Returns whether the page's filter field receives the keys. It does not while the browser's search bar has the focus.
 */
export function isFilterFocused(): boolean {
  return document.hasFocus() && document.activeElement?.matches('main [role=searchbox]') === true;
}

function subscribe(listener: () => void): () => void {
  const controller = new AbortController();
  // The capture phase has the events of both the window and its elements.
  for (const type of ['focus', 'blur']) {
    window.addEventListener(type, listener, { capture: true, signal: controller.signal });
  }
  return () => {
    controller.abort();
  };
}

export function useIsFilterFocused(): boolean {
  return useSyncExternalStore(subscribe, isFilterFocused, () => false);
}
