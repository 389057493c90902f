'use client';

import clsx from 'clsx';
import { useEffect, useRef, useState, type ReactNode, type RefObject } from 'react';
import { useTranslations } from 'use-intl';

import { useIsPhone } from '../browser/media.ts';
import { observeViewport } from '../browser/near-viewport.ts';
import { Button } from '../controls/button.tsx';
import { pulseClass } from './row-window.ts';
import { toggleSelection, type Selection } from './selection.ts';

interface PhoneListProps<T> {
  readonly label: string;
  readonly rows: readonly T[];
  readonly rowKey: (row: T) => string;
  readonly card: (row: T) => ReactNode;
  readonly selection?: Selection<T> | undefined;
}

/** The number of cards rendered per batch. */
const BATCH_SIZE = 60;

/** Infinite scrolling: returns the number of cards to render, which grows as the end approaches. */
function useInfiniteScroll(total: number): {
  readonly count: number;
  readonly end: RefObject<HTMLLIElement | null>;
} {
  const [count, setCount] = useState(BATCH_SIZE);
  const end = useRef<HTMLLIElement>(null);
  const hasMore = count < total;
  useEffect(() => {
    const element = end.current;
    if (!hasMore || element === null) {
      return undefined;
    }
    return observeViewport(element, '100%', ({ isIntersecting }) => {
      if (isIntersecting) {
        setCount(count + BATCH_SIZE);
      }
    });
  }, [hasMore, count]);
  return { count, end };
}

const isOpen = ({ isSelecting, selected }: Pick<Selection<unknown>, 'isSelecting' | 'selected'>) =>
  isSelecting || selected.size > 0;

/** Shows rows as cards. To save space, checkboxes appear only in selection mode. */
export function PhoneList<T>({ label, rows, rowKey, card, selection }: PhoneListProps<T>) {
  const { count, end } = useInfiniteScroll(rows.length);
  const shown = selection !== undefined && isOpen(selection) ? selection : undefined;
  return (
    <>
      {shown === undefined ? null : (
        <div className="px-4 pb-2">
          <Button onClick={() => shown.onChange(new Set(rows.map(rowKey)))}>{shown.labelOfAll}</Button>
        </div>
      )}
      <ul
        aria-label={label}
        className={clsx('divide-y divide-line border-y border-line', pulseClass(rows.length))}
      >
        {rows.slice(0, count).map((row) => {
          const key = rowKey(row);
          return (
            <li key={key} className="flex gap-1 px-4 py-2.5">
              {shown === undefined ? null : (
                // The label enlarges the touch target.
                <label className="-my-2.5 -ml-4 flex w-11 shrink-0 justify-center pt-3.5">
                  <input
                    type="checkbox"
                    aria-label={shown.labelOf(row)}
                    checked={shown.selected.has(key)}
                    onChange={() => {
                      shown.onChange(toggleSelection(shown.selected, key));
                    }}
                    className="size-4 accent-accent"
                  />
                </label>
              )}
              <div className="min-w-0 flex-1">{card(row)}</div>
            </li>
          );
        })}
        {count < rows.length ? <li ref={end} aria-hidden="true" className="h-px" /> : null}
      </ul>
    </>
  );
}

interface SelectButtonProps {
  readonly selection: Pick<Selection<unknown>, 'isSelecting' | 'selected' | 'onChange'>;
  readonly onSelecting: (isSelecting: boolean) => void;
}

/** Starts and ends the selection mode of a `PhoneList`. A table always has its checkboxes. */
export function SelectButton({ selection, onSelecting }: SelectButtonProps) {
  const t = useTranslations('common');
  const isExpanded = isOpen(selection);
  return useIsPhone() ? (
    <Button
      className="ml-auto"
      aria-expanded={isExpanded}
      onClick={() => {
        selection.onChange(new Set());
        onSelecting(!isExpanded);
      }}
    >
      {t(isExpanded ? 'cancelSelection' : 'select')}
    </Button>
  ) : null;
}
