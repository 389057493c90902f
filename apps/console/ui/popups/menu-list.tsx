'use client';

import clsx from 'clsx';
import { DropdownMenu as Primitive } from 'radix-ui';
import type { FocusEvent, ReactNode } from 'react';

import { Kbd } from '../keyboard/kbd.tsx';
import { overlaysElement } from './overlays.tsx';
import { VirtualTrigger } from './virtual-trigger.tsx';

export interface MenuEntry {
  readonly key: string;
  readonly label: ReactNode;
  readonly onSelect: () => void;
  readonly icon?: ReactNode;
  readonly shortcut?: string;
  readonly tone?: 'plain' | 'danger';
  /** Disables the entry with this reason, which appears below the label. */
  readonly blocked?: string | undefined;
  /** The entry links to the current page. */
  readonly isCurrent?: boolean;
}

interface MenuListProps {
  readonly id: string;
  /** The menu's button. */
  readonly element: HTMLElement;
  readonly isOpen: boolean;
  /** Whether the menu was opened by keyboard. */
  readonly isByKey: boolean;
  readonly onOpenChange: (isOpen: boolean) => void;
  readonly entries: readonly (MenuEntry | 'line')[];
  readonly heading?: ReactNode;
}

/**
 * Focuses the first entry of a menu opened by keyboard. Radix does this only if it was mounted before the key press.
 */
function focusFirstEntry({ target, currentTarget, relatedTarget }: FocusEvent<HTMLElement>): void {
  if (target === currentTarget && !currentTarget.contains(relatedTarget)) {
    currentTarget.querySelector<HTMLElement>('[role=menuitem]')?.focus({ preventScroll: true });
  }
}

/** Shows the entries of a {@link Menu}. It is a separate module, so that pages load it lazily. */
export function MenuList(props: MenuListProps) {
  const { id, element, isOpen, isByKey, onOpenChange, entries, heading } = props;
  return (
    <Primitive.Root modal={false} open={isOpen} onOpenChange={onOpenChange}>
      <Primitive.Trigger asChild>
        <VirtualTrigger element={element} />
      </Primitive.Trigger>
      <Primitive.Portal container={overlaysElement()}>
        <Primitive.Content
          id={id}
          aria-labelledby={element.id}
          align="end"
          sideOffset={4}
          collisionPadding={8}
          onFocus={isByKey ? focusFirstEntry : undefined}
          className="z-50 max-h-(--radix-dropdown-menu-content-available-height) min-w-48 animate-fade overflow-y-auto rounded-md border border-line bg-surface p-1 shadow-float"
        >
          {heading === undefined ? null : (
            <Primitive.Label className="px-2 py-1.5 text-xs text-muted">{heading}</Primitive.Label>
          )}
          {entries.map((entry, index) =>
            entry === 'line' ? (
              <Primitive.Separator key={index} className="-mx-1 my-1 h-px bg-line" />
            ) : (
              <Primitive.Item
                key={entry.key}
                aria-current={entry.isCurrent === true ? 'page' : undefined}
                aria-disabled={entry.blocked === undefined ? undefined : true}
                onSelect={(event) => {
                  if (entry.blocked === undefined) {
                    entry.onSelect();
                  } else {
                    event.preventDefault();
                  }
                }}
                className={clsx(
                  'flex min-h-7 items-center gap-2 rounded-sm px-2 py-1 outline-none data-highlighted:bg-raised',
                  entry.tone === 'danger' && 'text-bad',
                  entry.isCurrent === true && 'font-medium text-accent',
                  entry.blocked !== undefined && 'opacity-60',
                )}
              >
                <span className="flex w-4 justify-center text-muted">{entry.icon}</span>
                <span className="min-w-0 flex-1">
                  {entry.label}
                  {entry.blocked === undefined ? null : (
                    <span className="block max-w-56 text-xs text-muted">{entry.blocked}</span>
                  )}
                </span>
                {entry.shortcut === undefined ? null : <Kbd>{entry.shortcut}</Kbd>}
              </Primitive.Item>
            ),
          )}
        </Primitive.Content>
      </Primitive.Portal>
    </Primitive.Root>
  );
}
