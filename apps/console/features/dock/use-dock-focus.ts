'use client';

import { useEffect, useLayoutEffect, useRef, type RefObject } from 'react';

import type { DockState } from '../../components/dock/dock-tabs.ts';
import { focusFirst, stableFocusTarget } from '../../ui/keyboard/return-focus.ts';

/** Focuses the terminal when the dock opens, and returns the focus to the page when it closes. */
export function useDockFocus(frame: RefObject<HTMLElement | null>, { isOpen, refused }: DockState): void {
  const returnTarget = useRef<Element | null>(null);
  const wasOpen = useRef(false);
  // A layout effect, so that it runs before the terminals of a new dock take the focus.
  useLayoutEffect(() => {
    const element = frame.current;
    const remember = ({ relatedTarget: from }: FocusEvent) => {
      if (!(from instanceof Element) || element?.contains(from) !== false) {
        return;
      }
      // A dialog will be unmounted by the time the focus returns.
      if (from.closest('[role=dialog]') === null) {
        returnTarget.current = stableFocusTarget(from);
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
      // If the tab limit was reached, the current terminal is not the requested one.
      if (refused === undefined) {
        frame.current?.querySelector<HTMLElement>('[role=tabpanel]:not([hidden]) textarea')?.focus();
      }
      return;
    }
    const { activeElement } = document;
    if (activeElement === document.body || frame.current?.contains(activeElement) === true) {
      focusFirst([returnTarget.current, document.querySelector('main h1')]);
    }
  }, [frame, isOpen, refused]);
}
