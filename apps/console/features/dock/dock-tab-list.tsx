'use client';

import clsx from 'clsx';
import { ScrollText, SquareTerminal } from 'lucide-react';
import { useEffect, useRef } from 'react';
import { useTranslations } from 'use-intl';

import { adjacentTab, type DockState } from '../../components/dock/dock-tabs.ts';
import { TextInput } from '../../ui/controls/field.tsx';
import { ScrollStrip } from '../../ui/layout/scroll-strip.tsx';

interface DockTabListProps {
  readonly dock: DockState;
  readonly isRenaming: boolean;
  readonly onSelect: (key: number) => void;
  readonly onRename: (name: string) => void;
}

/** Shows the dock's tabs, or the input that renames the current tab. */
export function DockTabList({ dock, isRenaming, onSelect, onRename }: DockTabListProps) {
  const t = useTranslations('terminal');
  const current = dock.tabs.find(({ key }) => key === dock.current);
  const list = useRef<HTMLDivElement>(null);
  const isLeftByKey = useRef(false);
  // Restore the focus only after Enter or Escape. A click has already moved it.
  useEffect(() => {
    if (!isRenaming && isLeftByKey.current) {
      isLeftByKey.current = false;
      list.current?.querySelector<HTMLElement>('[aria-selected=true]')?.focus();
    }
  }, [isRenaming]);
  const leaveByKey = (name: string) => {
    isLeftByKey.current = true;
    onRename(name);
  };
  if (isRenaming && current !== undefined) {
    return (
      <form
        className="flex flex-1 py-1"
        onSubmit={(event) => {
          event.preventDefault();
          const name = new FormData(event.currentTarget).get('name');
          leaveByKey(typeof name === 'string' ? name : current.name);
        }}
      >
        <TextInput
          autoFocus
          name="name"
          aria-label={t('dock.newName')}
          defaultValue={current.name}
          maxLength={64}
          className="max-w-72"
          onKeyDown={(event) => {
            if (event.key === 'Escape') {
              leaveByKey(current.name);
            }
          }}
          onBlur={(event) => {
            onRename(event.target.value);
          }}
        />
      </form>
    );
  }
  return (
    <ScrollStrip className="flex-1">
      <div
        ref={list}
        role="tablist"
        aria-label={t('dock.tabs')}
        className="flex"
        onKeyDown={(event) => {
          if (event.key === 'ArrowLeft' || event.key === 'ArrowRight') {
            const key = adjacentTab(dock, event.key === 'ArrowRight' ? 1 : -1);
            onSelect(key);
            event.currentTarget.querySelector<HTMLElement>(`[data-tab="${String(key)}"]`)?.focus();
          }
        }}
      >
        {dock.tabs.map(({ key, kind, name }) => {
          const isCurrent = key === dock.current;
          const Icon = kind === 'shell' ? SquareTerminal : ScrollText;
          return (
            <button
              key={key}
              type="button"
              role="tab"
              data-tab={key}
              aria-selected={isCurrent}
              tabIndex={isCurrent ? 0 : -1}
              className={clsx(
                'inline-flex h-9 shrink-0 items-center gap-1.5 border-b-2 px-3 font-medium focus-visible:outline-offset-[-2px]',
                isCurrent ? 'border-accent text-text' : 'border-transparent text-muted hover:text-text',
              )}
              onClick={() => {
                onSelect(key);
              }}
            >
              <Icon size={14} strokeWidth={1.75} aria-hidden="true" />
              <span className="max-w-48 truncate">{name}</span>
            </button>
          );
        })}
      </div>
    </ScrollStrip>
  );
}
