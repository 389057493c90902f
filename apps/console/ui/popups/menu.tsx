'use client';

import { cloneElement, useId, useState, type HTMLAttributes, type ReactElement, type ReactNode } from 'react';

import { loadChunk } from '../browser/reachable.ts';
import { composeHandlers } from './compose-handlers.ts';
import type { MenuEntry, MenuList } from './menu-list.tsx';

const loadList = () => import('./menu-list.tsx');
/** Preloads the list. A failure is ignored here and surfaces when the menu is opened. */
const preloadList = () => void loadList().catch(() => undefined);

interface Opened {
  readonly List: typeof MenuList;
  readonly element: HTMLElement;
  readonly isByKey: boolean;
}

interface MenuProps {
  readonly trigger: ReactElement<HTMLAttributes<HTMLElement>>;
  readonly entries: readonly (MenuEntry | 'line')[];
  readonly heading?: ReactNode;
}

/** Shows a button with a dropdown menu. The list loads lazily on hover or focus. */
export function Menu({ trigger, entries, heading }: MenuProps) {
  const id = useId();
  const listId = `${id}-list`;
  const [isOpen, setOpen] = useState(false);
  // Kept after closing, so that the list can return the focus to the button.
  const [opened, setOpened] = useState<Opened>();
  const [failure, setFailure] = useState<Error>();
  if (failure !== undefined) {
    // The chunk belongs to a replaced build. The error page loads the new build.
    throw failure;
  }
  const open = (element: HTMLElement, isByKey: boolean) => {
    loadChunk(loadList).then(({ MenuList: List }) => {
      setOpened({ List, element, isByKey });
      setOpen(true);
    }, setFailure);
  };
  const { onPointerEnter, onFocus, onPointerDown, onKeyDown } = trigger.props;
  const button = cloneElement(trigger, {
    id: `${id}-button`,
    'aria-haspopup': 'menu',
    'aria-expanded': isOpen,
    'aria-controls': isOpen ? listId : undefined,
    onPointerEnter: composeHandlers(onPointerEnter, preloadList),
    onFocus: composeHandlers(onFocus, preloadList),
    onPointerDown: composeHandlers(onPointerDown, (event) => {
      if (event.button !== 0 || event.ctrlKey) {
        return;
      }
      if (isOpen) {
        setOpen(false);
      } else {
        // Keep the button from taking the focus from the list.
        event.preventDefault();
        open(event.currentTarget, false);
      }
    }),
    onKeyDown: composeHandlers(onKeyDown, (event) => {
      if (event.key === 'Enter' || event.key === ' ' || event.key === 'ArrowDown') {
        event.preventDefault();
        open(event.currentTarget, true);
      }
    }),
  });
  return (
    <>
      {button}
      {opened === undefined ? null : (
        <opened.List
          id={listId}
          element={opened.element}
          isOpen={isOpen}
          isByKey={opened.isByKey}
          onOpenChange={setOpen}
          entries={entries}
          heading={heading}
        />
      )}
    </>
  );
}
