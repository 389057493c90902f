'use client';

import { useEffect } from 'react';

import { bufferTypeAhead } from '../../components/dock/dock-requests.ts';
import { isShortcut } from '../../ui/keyboard/keyboard.ts';

/** Terminal input for non-printable keys. */
const CONTROL_KEYS: Readonly<Record<string, string>> = { Enter: '\r', Backspace: '\u007f' };

/**
 * Buffers keystrokes while a terminal loads, so that they reach the shell and trigger no page shortcuts.
 * Escape, Tab, a shortcut or a click stops the buffering.
 */
export function TypeAheadBuffer() {
  useEffect(() => {
    const controller = new AbortController();
    const stop = () => {
      controller.abort();
    };
    const onKey = (event: KeyboardEvent) => {
      if (event.key === 'Escape' || event.key === 'Tab' || isShortcut(event)) {
        stop();
        return;
      }
      event.stopPropagation();
      const text = event.key.length === 1 ? event.key : CONTROL_KEYS[event.key];
      if (text !== undefined) {
        event.preventDefault();
        bufferTypeAhead(text);
      }
    };
    const options = { capture: true, signal: controller.signal };
    window.addEventListener('keydown', onKey, options);
    window.addEventListener('pointerdown', stop, options);
    return stop;
  }, []);
  return null;
}
