'use client';

import { Search, X } from 'lucide-react';
import { Suspense, lazy, useLayoutEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { IconButton } from '../controls/button.tsx';
import { Kbd } from '../keyboard/kbd.tsx';
import { isTyping } from '../keyboard/keyboard.ts';
import type { FilterSuggestions as Suggestions } from './filter-suggestions.tsx';
import type { Facts } from './filter.ts';

/** A help, and no more: without them, after an upgrade for one, typing goes on. */
const FilterSuggestions = lazy<typeof Suggestions>(() =>
  import('./filter-suggestions.tsx').then(
    (module) => ({ default: module.FilterSuggestions }),
    () => ({ default: () => null }),
  ),
);

interface FilterBoxProps {
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly label: string;
  readonly placeholder?: string;
  /** What could be typed; said to be an example. */
  readonly example?: string | undefined;
  /** What can be said of the rows: makes suggestions while somebody types. */
  readonly facts?: readonly Facts[] | undefined;
  /** Beside the page, in the dock: `/` belongs to the filter of the page. */
  readonly isAside?: boolean;
}

/** Always visible; `/` goes to it, Escape empties it, and the arrow down shows what can be typed. */
export function FilterBox(props: FilterBoxProps) {
  const { value, onChange, label, placeholder, example, facts, isAside = false } = props;
  const t = useTranslations('common');
  const input = useRef<HTMLInputElement>(null);
  /** The field, while suggestions are wanted below it. */
  const [asking, setAsking] = useState<HTMLInputElement>();
  // The key works as soon as the field is seen.
  useLayoutEffect(() => {
    if (isAside) {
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
  }, [isAside]);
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
        aria-autocomplete={facts === undefined ? undefined : 'list'}
        aria-label={label}
        placeholder={example === undefined ? (placeholder ?? label) : t('example', { value: example })}
        value={value}
        spellCheck={false}
        autoComplete="off"
        data-control=""
        onChange={({ target }) => {
          onChange(target.value);
          // They are about the last word: not for who mends one before it, nor between two.
          const isAtEnd = target.selectionEnd === target.value.length && /[^\s"]$/u.test(target.value);
          setAsking(isAtEnd ? target : undefined);
        }}
        onBlur={() => {
          setAsking(undefined);
        }}
        onKeyDown={(event) => {
          if (event.key === 'Escape') {
            onChange('');
            setAsking(undefined);
          } else if (event.key === 'ArrowDown' && facts !== undefined) {
            event.preventDefault();
            setAsking(event.currentTarget);
          }
        }}
        className="h-7 w-full rounded-sm border border-control/70 bg-bg pr-8 pl-7 text-sm hover:border-control focus-visible:border-accent focus-visible:outline-offset-0 comfortable:h-8"
      />
      {asking === undefined || facts === undefined ? null : (
        <Suspense>
          <FilterSuggestions
            field={asking}
            text={value}
            facts={facts}
            onPick={(next) => {
              onChange(next);
              // A key wants a value.
              setAsking(next.endsWith(':') ? asking : undefined);
            }}
            onClose={() => {
              setAsking(undefined);
            }}
          />
        </Suspense>
      )}
      <span className="absolute top-1/2 right-1 -translate-y-1/2">
        {value === '' ? (
          isAside ? null : (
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
