'use client';

import {
  cloneElement,
  useCallback,
  useEffect,
  useId,
  useRef,
  useState,
  type HTMLAttributes,
  type ReactElement,
  type ReactNode,
} from 'react';

import { composeHandlers } from './compose-handlers.ts';
import type { TooltipContent, TooltipSide } from './tooltip-content.tsx';
import { TooltipCoordinator } from './tooltip-coordinator.ts';

const loadContent = () => import('./tooltip-content.tsx');
const coordinator = new TooltipCoordinator();

interface Shown {
  readonly Content: typeof TooltipContent;
  readonly element: HTMLElement;
}

interface TooltipState {
  readonly shown: Shown | undefined;
  /** Opens immediately or after the hover delay. */
  readonly open: (element: HTMLElement, isImmediate: boolean) => void;
  readonly cancel: () => void;
  readonly close: () => void;
}

function useTooltipState(): TooltipState {
  const [shown, setShown] = useState<Shown>();
  const pending = useRef<HTMLElement>(undefined);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const cancel = useCallback(() => {
    clearTimeout(timer.current);
    pending.current = undefined;
  }, []);
  const hide = useCallback(() => {
    cancel();
    setShown(undefined);
  }, [cancel]);
  const close = useCallback(() => {
    hide();
    coordinator.end(hide, performance.now());
  }, [hide]);
  useEffect(() => close, [close]);
  const open = useCallback(
    (element: HTMLElement, isImmediate: boolean) => {
      cancel();
      pending.current = element;
      // The chunk loads during the hover delay. If it belongs to a replaced build, the control still has its accessible
      // name.
      const loading = loadContent().catch(() => undefined);
      timer.current = setTimeout(
        () => {
          void loading.then((module) => {
            if (module !== undefined && pending.current === element) {
              coordinator.begin(hide);
              setShown({ Content: module.TooltipContent, element });
            }
          });
        },
        isImmediate ? 0 : coordinator.delayMs(performance.now()),
      );
    },
    [cancel, hide],
  );
  return { shown, open, cancel, close };
}

/** Tracks hover and press state, which never affects rendering. */
class PointerState {
  #isOver = false;
  #isPressed = false;

  get isPressed(): boolean {
    return this.#isPressed;
  }

  /** Returns true if the pointer was outside. */
  enter(): boolean {
    const isNew = !this.#isOver;
    this.#isOver = true;
    return isNew;
  }

  leave(): void {
    this.#isOver = false;
  }

  /** Sets the pressed state until the pointer is released anywhere. */
  press(): void {
    this.#isPressed = true;
    const release = (): void => {
      this.#isPressed = false;
    };
    document.addEventListener('pointerup', release, { once: true });
  }
}

interface TooltipProps {
  readonly text: ReactNode;
  readonly children: ReactElement<HTMLAttributes<HTMLElement>>;
  readonly side?: TooltipSide;
}

/** Shows a tooltip for a control. It stays open while hovered, and Escape dismisses it. */
export function Tooltip({ text, children, side = 'top' }: TooltipProps) {
  const id = useId();
  const { shown, open, cancel, close } = useTooltipState();
  const [pointer] = useState(() => new PointerState());
  const { props } = children;
  const described = props['aria-describedby'];
  const control = cloneElement(children, {
    'aria-describedby': shown === undefined ? described : `${described ?? ''} ${id}`.trim(),
    // Use move instead of enter, so that content that shifts under a still pointer opens no tooltip.
    onPointerMove: composeHandlers(props.onPointerMove, ({ pointerType, currentTarget }) => {
      if (pointerType !== 'touch' && pointer.enter()) {
        open(currentTarget, false);
      }
    }),
    onPointerLeave: composeHandlers(props.onPointerLeave, () => {
      pointer.leave();
      cancel();
    }),
    onPointerDown: composeHandlers(props.onPointerDown, () => {
      pointer.press();
      close();
    }),
    onFocus: composeHandlers(props.onFocus, ({ currentTarget }) => {
      // Ignore the focus that returns from a dialog closed by pointer, because the tooltip would cover nearby content.
      if (!pointer.isPressed && currentTarget.matches(':focus-visible')) {
        open(currentTarget, true);
      }
    }),
    onBlur: composeHandlers(props.onBlur, close),
    onClick: composeHandlers(props.onClick, close),
  });
  return (
    <>
      {control}
      {shown === undefined ? null : (
        <shown.Content id={id} element={shown.element} text={text} side={side} onClose={close} />
      )}
    </>
  );
}
