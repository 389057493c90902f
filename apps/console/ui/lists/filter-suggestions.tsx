'use client';

import clsx from 'clsx';
import { useEffect, useId, useLayoutEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useValueLabel } from './filter-chips.tsx';
import type { FilterFields } from './filter.ts';
import { suggest } from './suggest.ts';

interface FilterSuggestionsProps {
  /** The filter input. It keeps the focus and handles the keys that the list does not use. */
  readonly field: HTMLInputElement;
  readonly text: string;
  readonly fields: readonly FilterFields[];
  readonly onPick: (text: string) => void;
  readonly onClose: () => void;
}

const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

/**
 * Shows completions below the filter field. Nothing is active until an arrow key is pressed, so Enter and Tab keep
 * their usual behaviour.
 */
export function FilterSuggestions({ field, text, fields, onPick, onClose }: FilterSuggestionsProps) {
  const t = useTranslations('filters');
  const id = useId();
  const nameOf = useValueLabel();
  const suggestions = useMemo(() => suggest(text, fields), [text, fields]);
  const [active, setActive] = useState<{ readonly text: string; readonly next: string | undefined }>();
  // Track the active suggestion by value, because indexes shift as rows change.
  const at = active?.text === text ? suggestions.findIndex(({ next }) => next === active.next) : -1;
  const isShown = suggestions.length > 0;
  const listId = `${id}-list`;
  const activeId = at < 0 ? undefined : `${id}-${String(at)}`;

  useEffect(() => {
    if (!isShown) {
      return undefined;
    }
    field.setAttribute('aria-controls', listId);
    return () => {
      field.removeAttribute('aria-controls');
    };
  }, [field, listId, isShown]);
  useEffect(() => {
    if (activeId === undefined) {
      return undefined;
    }
    field.setAttribute('aria-activedescendant', activeId);
    return () => {
      field.removeAttribute('aria-activedescendant');
    };
  }, [field, activeId]);
  // A layout effect makes the keys work as soon as the list is visible.
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const step = STEPS[event.key];
      const picked = suggestions[at];
      const isModified = event.shiftKey || event.ctrlKey || event.metaKey || event.altKey;
      if (!isShown || isModified || event.isComposing) {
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
      // Otherwise the field would also handle Escape and clear itself.
      event.stopPropagation();
    };
    field.addEventListener('keydown', onKey);
    return () => {
      field.removeEventListener('keydown', onKey);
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
        {suggestions.map((suggestion, index) => {
          const { key, text: value, next } = suggestion;
          const name = key === undefined ? value : nameOf(key, value);
          return (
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
              <span className="mono min-w-0 flex-1 truncate">{value}</span>
              {name === value ? null : <span className="text-xs text-muted">{name}</span>}
            </li>
          );
        })}
      </ul>
    </>
  ) : null;
}
