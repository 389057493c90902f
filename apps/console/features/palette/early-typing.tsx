'use client';

import { useEffect } from 'react';

import { isShortcut } from '../../ui/keyboard/keyboard.ts';

interface EarlyTypingProps {
  /** The text so far, changed by one key. */
  readonly onType: (change: (text: string) => string) => void;
  readonly onClose: () => void;
}

/**
 * Stands for a text field that is still loading: what is typed for it is kept, and is no command to the page below.
 */
export function EarlyTyping({ onType, onClose }: EarlyTypingProps) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (isShortcut(event)) {
        return;
      }
      event.preventDefault();
      event.stopPropagation();
      if (event.key === 'Escape') {
        onClose();
      } else if (event.key === 'Backspace') {
        onType((text) => text.slice(0, -1));
      } else if (event.key.length === 1) {
        onType((text) => text + event.key);
      }
    };
    window.addEventListener('keydown', onKey, { capture: true });
    return () => {
      window.removeEventListener('keydown', onKey, { capture: true });
    };
  }, [onType, onClose]);
  return null;
}
