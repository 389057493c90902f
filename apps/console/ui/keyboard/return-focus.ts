'use client';

import { useState } from 'react';

/** Where the focus was in the page when something opened above it; of a dialog that follows a dialog too. */
let inPage: Element | null = null;

/** An entry of a menu is gone when what it opened closes: the button of the menu stands for it. */
export function lastingPlace(element: Element | null): Element | null {
  const trigger = element?.closest('[role=menu]')?.getAttribute('aria-labelledby');
  return typeof trigger === 'string' ? document.getElementById(trigger) : element;
}

/** Gives the focus to the first of them that is still on the page. */
export function focusFirst(places: readonly (Element | null)[]): void {
  const place = places.find((each) => each?.isConnected === true && each !== document.body);
  if (place instanceof HTMLElement) {
    place.focus({ preventScroll: true });
  }
}

/** What has the focus. */
function opener(): Element | null {
  const found = lastingPlace(document.activeElement);
  if (found?.closest('[role=dialog]') === null) {
    inPage = found;
  }
  return found;
}

/**
 * For `onCloseAutoFocus` of what is mounted when it opens. Radix gives the focus back to a trigger, and dialogs that are
 * opened by rows, menus and keys have none: the focus would fall to the top of the page.
 */
export function useReturnFocus(): (event: Event) => void {
  const [from] = useState(opener);
  return (event) => {
    event.preventDefault();
    // Something else has taken it already: a new page, a terminal, the next dialog.
    if (document.activeElement === document.body) {
      focusFirst([from, inPage, document.querySelector('h1')]);
    }
  };
}
