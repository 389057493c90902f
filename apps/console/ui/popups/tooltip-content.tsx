'use client';

import { Tooltip as Primitive } from 'radix-ui';
import { useEffect, type ReactNode } from 'react';

import { overlaysElement } from './overlays.tsx';
import { VirtualTrigger } from './virtual-trigger.tsx';

export type TooltipSide = 'top' | 'right' | 'bottom' | 'left';

interface TooltipContentProps {
  readonly id: string;
  /** The control that the tooltip describes. */
  readonly element: HTMLElement;
  readonly text: ReactNode;
  readonly side: TooltipSide;
  /** Called when the pointer leaves the control and the tooltip, on Escape, and on scroll. */
  readonly onClose: () => void;
}

/** Shows an open `Tooltip`. It is a separate module, so that pages load it lazily. */
export function TooltipContent({ id, element, text, side, onClose }: TooltipContentProps) {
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
          <VirtualTrigger element={element} />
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
