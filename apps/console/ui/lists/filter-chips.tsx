'use client';

import clsx from 'clsx';
import { memo, useCallback } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { areSameChips, type Chip } from './chips.ts';

/** Returns a function that translates a filter value for display. The filter syntax is the same in all languages. */
export function useValueLabel(): (key: string, value: string) => string {
  const t = useTranslations('filters');
  return useCallback(
    (key, value) => {
      const messageKey = `values.${key}.${value}`;
      return t.has(messageKey as 'values.state.healthy') ? t(messageKey as 'values.state.healthy') : value;
    },
    [t],
  );
}

interface FilterChipsProps {
  readonly chips: readonly Chip[];
  readonly onFilter: (text: string) => void;
}

function Chips({ chips, onFilter }: FilterChipsProps) {
  const t = useTranslations('filters');
  const format = useFormatter();
  const nameOf = useValueLabel();
  const keys = [...new Set(chips.map(({ key }) => key))];
  return keys.length === 0 ? null : (
    // On a phone, the chips form one horizontally scrolling row.
    <div className="no-scrollbar flex min-w-0 grow basis-0 items-center gap-x-4 gap-y-1 max-sm:overflow-x-auto sm:basis-96 sm:flex-wrap">
      {keys.map((key) => {
        const keyName = t(`keys.${key as 'state'}`);
        return (
          <div
            key={key}
            role="group"
            aria-label={keyName}
            className="flex shrink-0 items-center gap-1 sm:shrink sm:flex-wrap"
          >
            {key === 'state' ? null : (
              <span aria-hidden="true" className="text-xs text-muted">
                {keyName}
              </span>
            )}
            {chips
              .filter((chip) => chip.key === key)
              .map(({ value, count, choice, next }) => {
                const name = nameOf(key, value);
                return (
                  <button
                    key={value}
                    type="button"
                    aria-pressed={choice !== undefined}
                    data-control=""
                    onClick={() => {
                      onFilter(next);
                    }}
                    className={clsx(
                      'inline-flex h-7 shrink-0 items-center gap-1.5 rounded-sm border px-2 text-xs whitespace-nowrap focus-visible:outline-offset-[-2px] comfortable:h-8',
                      choice === undefined
                        ? 'border-line hover:border-control hover:bg-raised'
                        : 'border-accent font-medium text-accent',
                    )}
                  >
                    <span className="max-w-48 truncate">{choice === 'not' ? t('not', { name }) : name}</span>{' '}
                    <span className="font-normal text-muted figures">{format.number(count)}</span>
                  </button>
                );
              })}
          </div>
        );
      })}
    </div>
  );
}

/** Shows common filter values with their counts. A click toggles the value in the filter. */
export const FilterChips = memo(
  Chips,
  (last, next) => last.onFilter === next.onFilter && areSameChips(last.chips, next.chips),
);
