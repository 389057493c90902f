'use client';

import { useLayoutEffect, useRef } from 'react';

import { preferences } from '../browser/preferences.ts';

/** A pause between two keys after which the second no longer continues the text of the first. */
const TEXT_PAUSE_MS = 5_000;

/** When a character last went into a text field that has not been left by intent since. */
let textAtMs = Number.NEGATIVE_INFINITY;

/** A click elsewhere, like Tab, Enter or Escape in the field, ends the text. */
function endText(): void {
  textAtMs = Number.NEGATIVE_INFINITY;
}

function isText(target: HTMLElement): boolean {
  return (
    target.isContentEditable ||
    target.matches('input:not([type=checkbox]):not([type=radio]), textarea, select')
  );
}

/**
 * Whether a key press belongs to a text field, an editor or an open dialog, and so must not be taken as a command.
 * It still does when the field vanished under the typing person, and the keys fall to the page.
 */
export function isTyping(event: KeyboardEvent): boolean {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || event.isComposing) {
    return true;
  }
  const { target } = event;
  if (!(target instanceof HTMLElement)) {
    return false;
  }
  if (isText(target)) {
    textAtMs = event.key.length === 1 ? event.timeStamp : Number.NEGATIVE_INFINITY;
    return true;
  }
  if (target === document.body && event.timeStamp - textAtMs < TEXT_PAUSE_MS) {
    textAtMs = event.timeStamp;
    return true;
  }
  return target.closest('[role=dialog], [role=menu]') !== null;
}

const SEQUENCE_MS = 900;
/** When `g` was pressed, while the key after it is awaited. */
let sequenceAtMs = Number.NEGATIVE_INFINITY;

/** Whether a key press is the second of a sequence: `g l` goes to all logs, from a row that has an `l` of its own too. */
export function isInSequence({ timeStamp }: { readonly timeStamp: number }): boolean {
  return timeStamp - sequenceAtMs < SEQUENCE_MS;
}

/**
 * Single keys and two-key sequences such as `g s`. They are off inside text and when the person turned them off in
 * their settings (WCAG 2.1.4).
 */
export function useKeys(bindings: Readonly<Record<string, () => void>>): void {
  const current = useRef(bindings);
  // Keys work as soon as their page is seen.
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
    window.addEventListener('pointerdown', endText);
    return () => {
      window.removeEventListener('keydown', onKey);
      window.removeEventListener('pointerdown', endText);
    };
  }, []);
}

/** A key of the console, the browser or the system: signs that are typed with AltGr or Option are none. */
export function isShortcut(event: KeyboardEvent): boolean {
  return (event.ctrlKey || event.metaKey) && event.key.length === 1 && !event.getModifierState('AltGraph');
}
