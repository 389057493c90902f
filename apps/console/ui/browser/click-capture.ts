'use client';

import { useEffect } from 'react';

/** Controls that act on a click. A menu button acts on the press. */
const CONTROLS =
  'button:not([aria-haspopup=menu]), a[href], summary, input[type=checkbox], input[type=radio]';

function captureForControl(press: PointerEvent): void {
  const control = press.target instanceof Element ? press.target.closest(CONTROLS) : null;
  // Touch input has implicit pointer capture, and a synthetic event has no pointer to capture.
  if (control === null || !press.isTrusted || press.pointerType !== 'mouse' || press.button !== 0) {
    return;
  }
  const { left, right, top, bottom } = control.getBoundingClientRect();
  const listeners = new AbortController();
  const options = { capture: true, signal: listeners.signal };
  const stop = (): void => {
    listeners.abort();
  };
  const releaseOutside = ({ clientX, clientY }: PointerEvent): void => {
    if (clientX < left || clientX > right || clientY < top || clientY > bottom) {
      control.releasePointerCapture(press.pointerId);
      stop();
    }
  };
  control.setPointerCapture(press.pointerId);
  window.addEventListener('pointermove', releaseOutside, options);
  window.addEventListener('pointerup', stop, options);
  window.addEventListener('pointercancel', stop, options);
}

/**
 * Delivers a click to the control that was pressed, even if live data moves the control before the mouse button is
 * released. The click is cancelled if the pointer leaves the control's original bounds.
 */
export function useClickCapture(): void {
  useEffect(() => {
    window.addEventListener('pointerdown', captureForControl, true);
    return () => {
      window.removeEventListener('pointerdown', captureForControl, true);
    };
  }, []);
}
