'use client';

import { cloneElement, useId, useState, type HTMLAttributes, type ReactElement, type ReactNode } from 'react';

import { inTurn } from './in-turn.ts';
import type { MenuEntry, MenuList } from './menu-list.tsx';

const loadList = () => import('./menu-list.tsx');
/** Early, so that the list is there when it is asked for. A failure is told by the click that needs it. */
const loadListEarly = () => void loadList().catch(() => undefined);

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

/** A button with a menu. The button is there from the start; the list loads when somebody comes near it. */
export function Menu({ trigger, entries, heading }: MenuProps) {
  const id = useId();
  const listId = `${id}-list`;
  const [isOpen, setOpen] = useState(false);
  // Kept after closing: the list gives the focus back to the button.
  const [opened, setOpened] = useState<Opened>();
  const [failure, setFailure] = useState<Error>();
  if (failure !== undefined) {
    // A list of a build that is gone: the page of the error loads the new one.
    throw failure;
  }
  const open = (element: HTMLElement, isByKey: boolean) => {
    loadList().then(({ MenuList: List }) => {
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
    onPointerEnter: inTurn(onPointerEnter, loadListEarly),
    onFocus: inTurn(onFocus, loadListEarly),
    onPointerDown: inTurn(onPointerDown, (event) => {
      if (event.button !== 0 || event.ctrlKey) {
        return;
      }
      if (isOpen) {
        setOpen(false);
      } else {
        // The focus goes to the list, not to the button.
        event.preventDefault();
        open(event.currentTarget, false);
      }
    }),
    onKeyDown: inTurn(onKeyDown, (event) => {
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
