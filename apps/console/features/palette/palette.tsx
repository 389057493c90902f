'use client';

import clsx from 'clsx';
import { Dialog as Primitive } from 'radix-ui';
import { useId, useMemo, useRef, useState, type KeyboardEvent } from 'react';
import { useTranslations } from 'use-intl';

import { focusContent } from '../../ui/keyboard/first-focus.ts';
import { Kbd } from '../../ui/keyboard/kbd.tsx';
import { useReturnFocus } from '../../ui/keyboard/return-focus.ts';
import { fuzzyBest } from '../../ui/lists/fuzzy.ts';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import type { PaletteCommand } from './command-dialog.tsx';
import { usePaletteItems, type PaletteItem } from './palette-items.ts';
import { PREFIXES, parseQuery } from './palette-query.ts';
import { recordChoice } from './recent-choices.ts';

const SHOWN_MAX = 12;

interface PaletteProps {
  /** Text typed while the palette was loading. */
  readonly initialQuery: string;
  readonly onClose: () => void;
  readonly onCommand: (command: PaletteCommand) => void;
}

/** Command palette that finds pages, resources and actions by fuzzy search. */
export function Palette({ initialQuery, onClose, onCommand }: PaletteProps) {
  const t = useTranslations('palette');
  const id = useId();
  const items = usePaletteItems(onCommand);
  const [query, setQuery] = useState(initialQuery);
  const [active, setActive] = useState(0);
  const matches = useMemo(() => {
    const { text, category } = parseQuery(query);
    const candidates = category === undefined ? items : items.filter((item) => item.category === category);
    return fuzzyBest(text, candidates, { textOf: ({ label }) => label, limit: SHOWN_MAX });
  }, [query, items]);
  const returnFocus = useReturnFocus();
  const isLeaving = useRef(false);
  const restoreFocus = (event: Event) => {
    if (isLeaving.current) {
      event.preventDefault();
      if (document.activeElement === document.body) {
        // Focus the current heading. If the page changes, the new page's heading takes over the focus.
        document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true });
      }
    } else {
      returnFocus(event);
    }
  };
  const at = Math.min(active, Math.max(0, matches.length - 1));
  const choose = (item: PaletteItem | undefined) => {
    if (item !== undefined && item.blocked === undefined) {
      isLeaving.current = item.isPage === true;
      recordChoice(item.key);
      onClose();
      item.run();
    }
  };
  const onKey = (event: KeyboardEvent) => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0) {
      event.preventDefault();
      setActive((at + step + matches.length) % Math.max(1, matches.length));
    }
    if (event.key === 'Enter') {
      event.preventDefault();
      choose(matches[at]);
    }
  };
  return (
    <Primitive.Root open onOpenChange={onClose}>
      <Primitive.Portal>
        <Primitive.Overlay className="fixed inset-0 z-40 animate-fade bg-shade" />
        <Primitive.Content
          aria-describedby={undefined}
          onOpenAutoFocus={focusContent}
          onCloseAutoFocus={restoreFocus}
          className="fixed inset-x-3 top-[8vh] z-50 mx-auto flex max-h-[76vh] max-w-xl animate-rise flex-col overflow-hidden rounded-lg border border-line bg-surface shadow-float"
        >
          <Primitive.Title className="sr-only">{t('title')}</Primitive.Title>
          <input
            role="combobox"
            aria-expanded="true"
            aria-controls={`${id}-list`}
            aria-activedescendant={matches[at] === undefined ? undefined : `${id}-${String(at)}`}
            aria-label={t('title')}
            placeholder={t('title')}
            autoComplete="off"
            spellCheck={false}
            value={query}
            onChange={(event) => {
              setQuery(event.target.value);
              setActive(0);
            }}
            onKeyDown={onKey}
            className="h-12 shrink-0 border-b border-line bg-transparent px-4 text-base outline-none"
          />
          <ul
            id={`${id}-list`}
            role="listbox"
            aria-label={t('title')}
            className="min-h-0 flex-1 overflow-y-auto p-1.5"
          >
            {matches.map((item, index) => (
              <li
                key={item.key}
                id={`${id}-${String(index)}`}
                role="option"
                aria-selected={index === at}
                aria-disabled={item.blocked === undefined ? undefined : true}
                onPointerMove={() => {
                  setActive(index);
                }}
                onClick={() => {
                  choose(item);
                }}
                className={clsx(
                  'flex min-h-9 items-center gap-3 rounded-sm px-3 py-1',
                  index === at && 'bg-raised',
                )}
              >
                <span className="flex w-3 justify-center">
                  {item.state === undefined ? null : (
                    <StateGlyph glyph={item.state.glyph} family={item.state.family} />
                  )}
                </span>
                <span className="min-w-0 flex-1">
                  <span
                    className={clsx('block truncate font-medium', item.blocked !== undefined && 'text-muted')}
                  >
                    {item.label}
                  </span>
                  {item.blocked === undefined ? null : (
                    <span className="block text-xs text-muted">{item.blocked}</span>
                  )}
                </span>
                {item.shortcut === undefined ? null : <Kbd>{item.shortcut}</Kbd>}
                <span className="text-xs text-muted">{t(item.category)}</span>
              </li>
            ))}
          </ul>
          {matches.length === 0 ? <p className="px-4 pb-4 text-muted">{t('noResults')}</p> : null}
          <p className="flex flex-wrap gap-x-4 gap-y-1 border-t border-line px-4 py-2 text-xs text-muted max-sm:hidden">
            {Object.entries(PREFIXES).map(([prefix, category]) => (
              <span key={prefix}>
                <Kbd>{prefix}</Kbd> {t(category)}
              </span>
            ))}
          </p>
        </Primitive.Content>
      </Primitive.Portal>
    </Primitive.Root>
  );
}
