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

import { inTurn } from './in-turn.ts';
import { TipTurns } from './tip-turns.ts';
import type { Tip, TipSide } from './tip.tsx';

const loadTip = () => import('./tip.tsx');
const turns = new TipTurns();

interface Shown {
  readonly Part: typeof Tip;
  readonly element: HTMLElement;
}

interface Opening {
  readonly shown: Shown | undefined;
  /** Opens immediately or after the hover delay. */
  readonly open: (element: HTMLElement, isAtOnce: boolean) => void;
  /** Cancels a pending open. */
  readonly forget: () => void;
  readonly close: () => void;
}

function useOpening(): Opening {
  const [shown, setShown] = useState<Shown>();
  const wanted = useRef<HTMLElement>(undefined);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const forget = useCallback(() => {
    clearTimeout(timer.current);
    wanted.current = undefined;
  }, []);
  const hide = useCallback(() => {
    forget();
    setShown(undefined);
  }, [forget]);
  const close = useCallback(() => {
    hide();
    turns.end(hide, performance.now());
  }, [hide]);
  useEffect(() => close, [close]);
  const open = useCallback(
    (element: HTMLElement, isAtOnce: boolean) => {
      forget();
      wanted.current = element;
      // The chunk loads during the hover delay. If it belongs to a replaced build, the control still has its accessible
      // name.
      const loading = loadTip().catch(() => undefined);
      timer.current = setTimeout(
        () => {
          void loading.then((module) => {
            if (module !== undefined && wanted.current === element) {
              turns.begin(hide);
              setShown({ Part: module.Tip, element });
            }
          });
        },
        isAtOnce ? 0 : turns.delayMs(performance.now()),
      );
    },
    [forget, hide],
  );
  return { shown, open, forget, close };
}

/** Tracks hover and press state, which never affects rendering. */
class Pointer {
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
  readonly side?: TipSide;
}

/** Shows a tooltip for a control. It stays open while hovered, and Escape dismisses it. */
export function Tooltip({ text, children, side = 'top' }: TooltipProps) {
  const id = useId();
  const { shown, open, forget, close } = useOpening();
  const [pointer] = useState(() => new Pointer());
  const { props } = children;
  const described = props['aria-describedby'];
  const control = cloneElement(children, {
    'aria-describedby': shown === undefined ? described : `${described ?? ''} ${id}`.trim(),
    // Use move instead of enter, so that content that shifts under a still pointer opens no tooltip.
    onPointerMove: inTurn(props.onPointerMove, ({ pointerType, currentTarget }) => {
      if (pointerType !== 'touch' && pointer.enter()) {
        open(currentTarget, false);
      }
    }),
    onPointerLeave: inTurn(props.onPointerLeave, () => {
      pointer.leave();
      forget();
    }),
    onPointerDown: inTurn(props.onPointerDown, () => {
      pointer.press();
      close();
    }),
    onFocus: inTurn(props.onFocus, ({ currentTarget }) => {
      // Ignore the focus that returns from a dialog closed by pointer, because the tooltip would cover nearby content.
      if (!pointer.isPressed && currentTarget.matches(':focus-visible')) {
        open(currentTarget, true);
      }
    }),
    onBlur: inTurn(props.onBlur, close),
    onClick: inTurn(props.onClick, close),
  });
  return (
    <>
      {control}
      {shown === undefined ? null : (
        <shown.Part id={id} element={shown.element} text={text} side={side} onClose={close} />
      )}
    </>
  );
}
