'use client';

import { useLayoutEffect, useState, type RefObject } from 'react';

import type { LogsHandle } from '../../logs/use-logs.ts';

interface BoundaryOptions {
  readonly isFollowing: boolean;
  /** The height of a row. Undefined for wrapped lines, whose boundary row has `data-boundary`. */
  readonly rowPx: number | undefined;
}

/**
 * Keeps the linked line, or the one where the log started before "Load older", in the middle of the view, while older lines arrive above
 * it. It applies to a list that mounts without following. `release` ends the hold, and following makes it inactive.
 */
export function useBoundary(
  box: RefObject<HTMLElement | null>,
  { boundary, lines }: LogsHandle,
  { isFollowing, rowPx }: BoundaryOptions,
) {
  const [state, setState] = useState<'held' | 'released' | 'off'>('held');
  if (isFollowing && state !== 'off') {
    setState('off');
  }
  const isHeld = state === 'held';
  useLayoutEffect(() => {
    const element = box.current;
    if (element !== null && isHeld && boundary >= 0) {
      const top =
        rowPx === undefined
          ? element.querySelector<HTMLElement>('[data-boundary]')?.offsetTop
          : boundary * rowPx;
      element.scrollTo({ top: (top ?? 0) - element.clientHeight / 2 });
    }
  }, [box, isHeld, boundary, rowPx, lines]);
  return { isHeld, isActive: state !== 'off', release: () => setState(isHeld ? 'released' : state) };
}
