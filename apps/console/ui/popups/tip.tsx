'use client';

import { Tooltip as Primitive } from 'radix-ui';
import { useEffect, type ReactNode } from 'react';

import { overlaysElement } from './overlays.tsx';
import { StandIn } from './stand-in.tsx';

export type TipSide = 'top' | 'right' | 'bottom' | 'left';

interface TipProps {
  readonly id: string;
  /** The control that it is about. */
  readonly element: HTMLElement;
  readonly text: ReactNode;
  readonly side: TipSide;
  /** The pointer has left both, or Escape was pressed, or the page scrolled. */
  readonly onClose: () => void;
}

/** What a `Tooltip` shows while it is open: a file of its own, because no page needs it to be read. */
export function Tip({ id, element, text, side, onClose }: TipProps) {
  useEffect(() => {
    // The pointer may have left while this was loading.
    if (!element.matches(':hover, :focus-within')) {
      onClose();
    }
  }, [element, onClose]);
  return (
    <Primitive.Provider>
      <Primitive.Root open onOpenChange={onClose}>
        <Primitive.Trigger asChild>
          <StandIn element={element} />
        </Primitive.Trigger>
        <Primitive.Portal container={overlaysElement()}>
          <Primitive.Content
            id={id}
            side={side}
            sideOffset={6}
            collisionPadding={8}
            className="z-50 max-w-80 animate-fade rounded-sm border border-line bg-raised px-2 py-1 text-xs text-text shadow-float"
          >
            {text}
          </Primitive.Content>
        </Primitive.Portal>
      </Primitive.Root>
    </Primitive.Provider>
  );
}
