'use client';

import clsx from 'clsx';
import { useEffect, useId, useLayoutEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

interface Suggestion {
  /** The text of the field after the suggestion is picked. */
  readonly next: string;
  readonly label: string;
  readonly note?: string | undefined;
}

interface SuggestionListProps {
  /** The input. It keeps the focus and handles the keys that the list does not use. */
  readonly field: HTMLInputElement;
  readonly text: string;
  readonly suggestions: readonly Suggestion[];
  readonly onPick: (text: string) => void;
  readonly onClose: () => void;
}

const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

/** Sets an attribute of the field while `value` is defined, and restores it afterwards. */
function useAttribute(field: HTMLInputElement, name: string, value: string | undefined): void {
  useEffect(() => {
    if (value === undefined) {
      return undefined;
    }
    const before = field.getAttribute(name);
    field.setAttribute(name, value);
    return () => {
      if (before === null) {
        field.removeAttribute(name);
      } else {
        field.setAttribute(name, before);
      }
    };
  }, [field, name, value]);
}

/**
 * Shows completions below a field. Nothing is active until an arrow key is pressed, so Enter and Tab keep their usual
 * behaviour.
 */
export function SuggestionList({ field, text, suggestions, onPick, onClose }: SuggestionListProps) {
  const t = useTranslations('filters');
  const id = useId();
  const [active, setActive] = useState<{ readonly text: string; readonly next: string | undefined }>();
  // Track the active suggestion by value, because indexes shift as rows change.
  const at = active?.text === text ? suggestions.findIndex(({ next }) => next === active.next) : -1;
  const isShown = suggestions.length > 0;
  const listId = `${id}-list`;

  useAttribute(field, 'aria-controls', isShown ? listId : undefined);
  useAttribute(field, 'aria-expanded', isShown && field.role === 'combobox' ? 'true' : undefined);
  useAttribute(field, 'aria-activedescendant', at < 0 ? undefined : `${id}-${String(at)}`);
  // A layout effect makes the keys work as soon as the list is visible.
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const step = STEPS[event.key];
      const picked = suggestions[at];
      const isModified = event.shiftKey || event.ctrlKey || event.metaKey || event.altKey;
      if (event.target !== field || !isShown || isModified || event.isComposing) {
        return;
      }
      if (step !== undefined) {
        // The cycle includes the field itself, between the last and the first suggestion.
        const stops = suggestions.length + 1;
        const next = suggestions[((at + 1 + step + stops) % stops) - 1];
        setActive({ text, next: next?.next });
      } else if (picked !== undefined && (event.key === 'Enter' || event.key === 'Tab')) {
        onPick(picked.next);
      } else if (event.key === 'Escape') {
        onClose();
      } else {
        return;
      }
      event.preventDefault();
      // Otherwise Escape would also clear a filter or close the dialog around the field.
      event.stopPropagation();
    };
    // Dialogs capture Escape on the document, so only the window receives it earlier.
    window.addEventListener('keydown', onKey, true);
    return () => {
      window.removeEventListener('keydown', onKey, true);
    };
  }, [field, text, suggestions, at, isShown, onPick, onClose]);

  return isShown ? (
    <>
      <p role="status" className="sr-only">
        {t('found', { count: suggestions.length })}
      </p>
      <ul
        id={listId}
        role="listbox"
        aria-label={t('suggestions')}
        className="absolute inset-x-0 top-full z-20 mt-1 rounded-md border border-line bg-surface p-1 shadow-float"
      >
        {suggestions.map(({ next, label, note }, index) => (
          <li
            key={next}
            id={`${id}-${String(index)}`}
            role="option"
            aria-selected={index === at}
            data-control=""
            onPointerDown={(event) => {
              // Keep the focus in the field.
              event.preventDefault();
              onPick(next);
            }}
            onPointerMove={() => {
              setActive({ text, next });
            }}
            className={clsx('flex h-7 items-center gap-3 rounded-sm px-2', index === at && 'bg-raised')}
          >
            <span className="mono min-w-0 flex-1 truncate">{label}</span>
            {note === undefined ? null : <span className="text-xs text-muted">{note}</span>}
          </li>
        ))}
      </ul>
    </>
  ) : null;
}
