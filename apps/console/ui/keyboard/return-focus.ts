'use client';

import { useState } from 'react';

/** The page element that had the focus before an overlay opened. It persists across consecutive dialogs. */
let lastPageFocus: Element | null = null;

/** Returns a stable focus target: the menu's button for a menu item, which unmounts, or else the element. */
export function stableFocusTarget(element: Element | null): Element | null {
  const trigger = element?.closest('[role=menu]')?.getAttribute('aria-labelledby');
  return typeof trigger === 'string' ? document.getElementById(trigger) : element;
}

/** Focuses the first element that is still in the document. */
export function focusFirst(candidates: readonly (Element | null)[]): void {
  const target = candidates.find((each) => each?.isConnected === true && each !== document.body);
  if (target instanceof HTMLElement) {
    target.focus({ preventScroll: true });
  }
}

/** Returns the element that has the focus as an overlay opens. */
function captureOpener(): Element | null {
  const found = stableFocusTarget(document.activeElement);
  if (found?.closest('[role=dialog]') === null) {
    lastPageFocus = found;
  }
  return found;
}

/**
 * Returns an `onCloseAutoFocus` handler for an overlay that mounts when it opens. Radix restores the focus to a
 * trigger, but dialogs opened by rows, menus and shortcuts have none.
 */
export function useReturnFocus(): (event: Event) => void {
  const [from] = useState(captureOpener);
  return (event) => {
    event.preventDefault();
    // A new page, a terminal or the next dialog may already have taken the focus.
    if (document.activeElement === document.body) {
      focusFirst([from, lastPageFocus, document.querySelector('h1')]);
    }
  };
}
