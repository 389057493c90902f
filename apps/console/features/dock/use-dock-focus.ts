'use client';

import { useEffect, useLayoutEffect, useRef, type RefObject } from 'react';

import type { DockTabs } from '../../components/dock/dock-tabs.ts';
import { focusFirst, lastingPlace } from '../../ui/keyboard/return-focus.ts';

/** The terminal has the focus when the dock comes forward. When it is hidden, the focus goes back to the page. */
export function useDockFocus(frame: RefObject<HTMLElement | null>, { isOpen, refused }: DockTabs): void {
  const inPage = useRef<Element | null>(null);
  const wasOpen = useRef(false);
  // Before the terminals of a dock that is just being made take the focus.
  useLayoutEffect(() => {
    const element = frame.current;
    const remember = ({ relatedTarget: from }: FocusEvent) => {
      if (!(from instanceof Element) || element?.contains(from) !== false) {
        return;
      }
      // A dialog is gone by then.
      if (from.closest('[role=dialog]') === null) {
        inPage.current = lastingPlace(from);
      }
    };
    element?.addEventListener('focusin', remember);
    return () => {
      element?.removeEventListener('focusin', remember);
    };
  }, [frame]);
  useEffect(() => {
    if (isOpen === wasOpen.current) {
      return;
    }
    wasOpen.current = isOpen;
    if (isOpen) {
      // The terminal in front is not the one that was asked for when that found no place.
      if (refused === undefined) {
        frame.current?.querySelector<HTMLElement>('[role=tabpanel]:not([hidden]) textarea')?.focus();
      }
      return;
    }
    const { activeElement } = document;
    if (activeElement === document.body || frame.current?.contains(activeElement) === true) {
      focusFirst([inPage.current, document.querySelector('main h1')]);
    }
  }, [frame, isOpen, refused]);
}
