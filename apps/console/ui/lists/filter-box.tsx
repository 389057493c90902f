'use client';

import { Search, X } from 'lucide-react';
import { useLayoutEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { LazyBoundary, lazyNamed } from '../browser/lazy.tsx';
import { IconButton } from '../controls/button.tsx';
import { Kbd } from '../keyboard/kbd.tsx';
import { isTyping } from '../keyboard/keyboard.ts';
import type { FilterSuggestions as Suggestions } from './filter-suggestions.tsx';
import type { FilterFields } from './filter.ts';

/** Suggestions are optional. If their chunk fails to load, such as after an upgrade, the filter still works. */
const FilterSuggestions = lazyNamed((): Promise<typeof Suggestions> =>
  import('./filter-suggestions.tsx').then(
    (module) => module.FilterSuggestions,
    () => () => null,
  ),
);

interface FilterBoxProps {
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly label: string;
  readonly placeholder?: string;
  /** A sample filter for the placeholder. */
  readonly example?: string | undefined;
  /** The filterable fields of the rows. Enables suggestions. */
  readonly fields?: readonly FilterFields[] | undefined;
  /** The field is in the dock, so `/` goes to the page's filter instead. */
  readonly isInDock?: boolean;
}

/** Shows a filter field. `/` focuses it, Escape clears it, and the down arrow opens the suggestions. */
export function FilterBox(props: FilterBoxProps) {
  const { value, onChange, label, placeholder, example, fields, isInDock = false } = props;
  const t = useTranslations('common');
  const input = useRef<HTMLInputElement>(null);
  /** The input element, while suggestions are open. */
  const [anchor, setAnchor] = useState<HTMLInputElement>();
  // A layout effect makes the shortcut work as soon as the field is visible.
  useLayoutEffect(() => {
    if (isInDock) {
      return undefined;
    }
    const onKey = (event: KeyboardEvent) => {
      if (event.key === '/' && !isTyping(event)) {
        event.preventDefault();
        input.current?.focus();
      }
    };
    window.addEventListener('keydown', onKey);
    return () => {
      window.removeEventListener('keydown', onKey);
    };
  }, [isInDock]);
  return (
    <div className="relative w-full sm:w-80">
      <Search
        size={14}
        aria-hidden="true"
        className="pointer-events-none absolute top-1/2 left-2 -translate-y-1/2 text-muted"
      />
      <input
        ref={input}
        type="text"
        role="searchbox"
        aria-autocomplete={fields === undefined ? undefined : 'list'}
        aria-label={label}
        placeholder={example === undefined ? (placeholder ?? label) : t('example', { value: example })}
        value={value}
        spellCheck={false}
        autoComplete="off"
        data-control=""
        onChange={({ target }) => {
          onChange(target.value);
          // Suggestions complete the last word, so show them only while the cursor is at its end.
          const isAtEnd = target.selectionEnd === target.value.length && /[^\s"]$/u.test(target.value);
          setAnchor(isAtEnd ? target : undefined);
        }}
        onBlur={() => {
          setAnchor(undefined);
        }}
        onKeyDown={(event) => {
          if (event.key === 'Escape') {
            onChange('');
            setAnchor(undefined);
          } else if (event.key === 'ArrowDown' && fields !== undefined) {
            event.preventDefault();
            setAnchor(event.currentTarget);
          }
        }}
        className="h-7 w-full rounded-sm border border-control/70 bg-bg pr-8 pl-7 text-sm hover:border-control focus-visible:border-accent focus-visible:outline-offset-0 comfortable:h-8"
      />
      {anchor === undefined || fields === undefined ? null : (
        <LazyBoundary>
          <FilterSuggestions
            field={anchor}
            text={value}
            fields={fields}
            onPick={(next) => {
              onChange(next);
              // After a key, keep the suggestions open for its value.
              setAnchor(next.endsWith(':') ? anchor : undefined);
            }}
            onClose={() => {
              setAnchor(undefined);
            }}
          />
        </LazyBoundary>
      )}
      <span className="absolute top-1/2 right-1 -translate-y-1/2">
        {value === '' ? (
          isInDock ? null : (
            <span className="pr-1 max-sm:hidden">
              <Kbd>/</Kbd>
            </span>
          )
        ) : (
          <IconButton
            label={t('clearFilter')}
            className="size-6! min-h-0! min-w-0!"
            onClick={() => {
              onChange('');
              input.current?.focus();
            }}
          >
            <X size={12} />
          </IconButton>
        )}
      </span>
    </div>
  );
}
