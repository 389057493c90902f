'use client';

import { useEffect, useRef, useState, type RefObject } from 'react';

interface NearViewport<E extends HTMLElement> {
  readonly ref: RefObject<E | null>;
  /** Within half a viewport height of the visible area. */
  readonly isNear: boolean;
  /** In pixels, for sizing a placeholder. */
  readonly width: number;
}

/** The assumed width until the element is measured. */
const DEFAULT_WIDTH_PX = 260;

/**
 * Calls `onChange` when an element comes within `margin` of the viewport or leaves that area. Returns a function that
 * stops observing.
 */
export function observeViewport(
  element: Element,
  margin: string,
  onChange: (entry: IntersectionObserverEntry) => void,
): () => void {
  const observer = new IntersectionObserver(
    (entries) => {
      const last = entries.at(-1);
      if (last !== undefined) {
        onChange(last);
      }
    },
    { root: document.querySelector('main'), rootMargin: `${margin} 0px` },
  );
  observer.observe(element);
  return () => {
    observer.disconnect();
  };
}

/**
 * Returns whether an element is near the viewport and should render in full. Rendering 20,000 tiles takes seconds, and
 * only a few hundred are visible. Always true if disabled.
 */
export function useNearViewport<E extends HTMLElement>(isEnabled: boolean): NearViewport<E> {
  const ref = useRef<E>(null);
  const [state, setState] = useState({ isNear: false, width: DEFAULT_WIDTH_PX });
  useEffect(() => {
    const element = ref.current;
    if (!isEnabled || element === null) {
      return undefined;
    }
    return observeViewport(element, '50%', ({ isIntersecting, boundingClientRect }) => {
      // A focused element stays rendered, so that it keeps the focus.
      const isNear = isIntersecting || element.contains(document.activeElement);
      setState({ isNear, width: boundingClientRect.width });
    });
  }, [isEnabled]);
  return { ref, isNear: !isEnabled || state.isNear, width: state.width };
}

/** Returns the height of a grid of tiles that wrap at a width. */
export function gridHeight(
  count: number,
  { width, tile }: { readonly width: number; readonly tile: number },
): number {
  return Math.ceil(count / Math.max(1, Math.floor(width / tile))) * tile;
}
