'use client';

import { useEffect, useRef, useState, type ReactNode, type RefObject } from 'react';
import { useTranslations } from 'use-intl';

import { observeViewport } from '../browser/near-viewport.ts';
import { Button } from '../controls/button.tsx';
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

/** Shows rows as cards. To save space, checkboxes appear only in selection mode. */
export function PhoneList<T>({ label, rows, rowKey, card, selection }: PhoneListProps<T>) {
  const [isSelecting, setSelecting] = useState(false);
  const { count, end } = useInfiniteScroll(rows.length);
  const shown = isSelecting || (selection?.selected.size ?? 0) > 0 ? selection : undefined;
  return (
    <>
      {selection === undefined ? null : (
        <SelectBar
          selection={selection}
          keys={rows.map(rowKey)}
          isOpen={shown !== undefined}
          onOpen={setSelecting}
        />
      )}
      <ul aria-label={label} className="divide-y divide-line border-y border-line">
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

interface SelectBarProps {
  readonly selection: Pick<Selection<unknown>, 'onChange' | 'labelOfAll'>;
  readonly keys: readonly string[];
  readonly isOpen: boolean;
  readonly onOpen: (isOpen: boolean) => void;
}

function SelectBar({ selection, keys, isOpen, onOpen }: SelectBarProps) {
  const t = useTranslations('common');
  return (
    <div className="flex justify-end gap-2 px-4 pb-2">
      {isOpen ? (
        <Button
          onClick={() => {
            selection.onChange(new Set(keys));
          }}
        >
          {selection.labelOfAll}
        </Button>
      ) : null}
      <Button
        aria-expanded={isOpen}
        onClick={() => {
          if (isOpen) {
            selection.onChange(new Set());
          }
          onOpen(!isOpen);
        }}
      >
        {t(isOpen ? 'cancelSelection' : 'select')}
      </Button>
    </div>
  );
}
