'use client';

import { useEffect, useState, type RefObject } from 'react';

import { useIsFilterFocused } from '../keyboard/filter-focus.ts';

export const ROW_PX = 32;
const VIRTUALIZE_ABOVE = 150;
const OVERSCAN_PX = 600;
const BATCH_ROWS = 15;
const BATCH_DELAY_MS = 50;
/** The limit stays this far beyond the last row, so that an inserted row does not unmount the last one. */
const SPARE_ROWS = 5;
const PULSING_ROWS_MAX = 12;

/** Returns the class that stops the animations of a long list. */
export function pulseClass(rows: number): string | undefined {
  return rows > PULSING_ROWS_MAX ? 'no-pulse' : undefined;
}

interface RowWindow {
  readonly from: number;
  readonly to: number;
  /** The height of the omitted rows above and below, in pixels. */
  readonly before: number;
  readonly after: number;
}

const sumOf = (heights: readonly number[]) => heights.reduce((sum, height) => sum + height, 0);

function windowOf(heights: readonly number[], top: number, bottom: number): RowWindow {
  let from = 0;
  let before = 0;
  while (from < heights.length && before + (heights[from] ?? 0) < top) {
    before += heights[from] ?? 0;
    from += 1;
  }
  let to = from;
  let end = before;
  while (to < heights.length && end < bottom) {
    end += heights[to] ?? 0;
    to += 1;
  }
  return { from, to, before, after: sumOf(heights) - end };
}

/**
 * Returns a number of rows to render, which starts at `first` and grows in batches until it covers `count`. Rendering
 * 100 rows in one task would block the page for several hundred milliseconds.
 */
function useRowLimit(count: number, first: number): number {
  const [added, setAdded] = useState(0);
  if (added > count) {
    setAdded(count);
  }
  const isComplete = first + added >= count + SPARE_ROWS || added >= count;
  useEffect(() => {
    if (isComplete) {
      return undefined;
    }
    const timer = setTimeout(() => setAdded(added + BATCH_ROWS), BATCH_DELAY_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [added, isComplete]);
  return first + added;
}

/**
 * Returns the range of rows to render. A long table has only the visible rows (virtualization). A short table starts
 * with those and then renders all, so that the browser's search finds them. It omits the rows below the viewport
 * while the filter has the focus, because each rendered row slows down typing.
 */
export function useRowWindow(table: RefObject<HTMLElement | null>, heights: readonly number[]): RowWindow {
  const [scroll, setScroll] = useState(() => ({ top: 0, height: window.innerHeight }));
  const isLong = heights.length > VIRTUALIZE_ABOVE;
  const isFiltering = useIsFilterFocused();
  const isWindowed = isLong || isFiltering;
  const bottom = scroll.height + (scroll.top > 0 ? scroll.top + OVERSCAN_PX : 0);
  const limit = useRowLimit(isWindowed ? 0 : heights.length, Math.ceil(bottom / ROW_PX));
  useEffect(() => {
    const scroller = document.querySelector('main');
    if (!isWindowed || scroller === null) {
      return undefined;
    }
    let isQueued = false;
    const measure = () => {
      isQueued = false;
      const box = table.current?.getBoundingClientRect();
      const view = scroller.getBoundingClientRect();
      setScroll({ top: view.top - (box?.top ?? 0), height: view.height });
    };
    const onScroll = () => {
      if (!isQueued) {
        isQueued = true;
        requestAnimationFrame(measure);
      }
    };
    measure();
    scroller.addEventListener('scroll', onScroll, { passive: true });
    window.addEventListener('resize', onScroll);
    return () => {
      scroller.removeEventListener('scroll', onScroll);
      window.removeEventListener('resize', onScroll);
    };
  }, [isWindowed, table]);
  if (!isLong) {
    return { from: 0, to: Math.min(limit, heights.length), before: 0, after: sumOf(heights.slice(limit)) };
  }
  return windowOf(heights, scroll.top - OVERSCAN_PX, scroll.top + scroll.height + OVERSCAN_PX);
}
