'use client';

import { useLayoutEffect, useRef } from 'react';

import { preferences } from '../browser/preferences.ts';

/** After this pause, a key no longer counts as continued typing. */
const TYPING_PAUSE_MS = 5_000;

/** When a character was last typed into a text field that the user has not deliberately left. */
let typedAtMs = Number.NEGATIVE_INFINITY;

/** A click ends typing, as do Tab, Enter and Escape in the field. */
function endTyping(): void {
  typedAtMs = Number.NEGATIVE_INFINITY;
}

export function isTextField(target: HTMLElement): boolean {
  return (
    target.isContentEditable ||
    target.matches('input:not([type=checkbox]):not([type=radio]), textarea, select')
  );
}

/**
 * Returns whether a key press belongs to a text field, an editor or a dialog, and so is not a shortcut. This includes
 * keys that reach the page because the field disappeared while the user was typing.
 */
export function isTyping(event: KeyboardEvent): boolean {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || event.isComposing) {
    return true;
  }
  const { target } = event;
  if (!(target instanceof HTMLElement)) {
    return false;
  }
  if (isTextField(target)) {
    typedAtMs = event.key.length === 1 ? event.timeStamp : Number.NEGATIVE_INFINITY;
    return true;
  }
  if (target === document.body && event.timeStamp - typedAtMs < TYPING_PAUSE_MS) {
    typedAtMs = event.timeStamp;
    return true;
  }
  return target.closest('[role=dialog], [role=menu]') !== null;
}

const SEQUENCE_MS = 900;
/** When `g` was pressed, while the second key is pending. */
let sequenceAtMs = Number.NEGATIVE_INFINITY;

/**
 * Returns whether a key press completes a sequence. `g l` must open the logs page even on a row with its own `l`
 * shortcut.
 */
export function isInSequence({ timeStamp }: { readonly timeStamp: number }): boolean {
  return timeStamp - sequenceAtMs < SEQUENCE_MS;
}

/**
 * Registers single-key shortcuts and two-key sequences such as `g s`. They are inactive in text fields, and users can
 * turn them off (WCAG 2.1.4).
 */
export function useShortcuts(bindings: Readonly<Record<string, () => void>>): void {
  const current = useRef(bindings);
  // Layout effects make the shortcuts work as soon as the page is visible.
  useLayoutEffect(() => {
    current.current = bindings;
  });
  useLayoutEffect(() => {
    let first = '';
    let firstAtMs = 0;
    const onKey = (event: KeyboardEvent) => {
      if (!preferences().singleKeys || isTyping(event)) {
        return;
      }
      const isSequence = first !== '' && event.timeStamp - firstAtMs < SEQUENCE_MS;
      const key = isSequence ? `${first} ${event.key}` : event.key;
      const run = current.current[key];
      first = event.key === 'g' && !isSequence ? 'g' : '';
      firstAtMs = event.timeStamp;
      sequenceAtMs = first === 'g' ? event.timeStamp : Number.NEGATIVE_INFINITY;
      if (run !== undefined) {
        event.preventDefault();
        run();
      }
    };
    window.addEventListener('keydown', onKey);
    window.addEventListener('pointerdown', endTyping);
    return () => {
      window.removeEventListener('keydown', onKey);
      window.removeEventListener('pointerdown', endTyping);
    };
  }, []);
}

/** Returns whether a key press is a Ctrl or Cmd shortcut. Characters typed with AltGr or Option are not. */
export function isShortcut(event: KeyboardEvent): boolean {
  return (event.ctrlKey || event.metaKey) && event.key.length === 1 && !event.getModifierState('AltGraph');
}
