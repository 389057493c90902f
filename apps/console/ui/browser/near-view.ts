'use client';

import { useEffect, useRef, useState, type RefObject } from 'react';

interface NearView<E extends HTMLElement> {
  readonly ref: RefObject<E | null>;
  /** In view of the page, or half a window away from it. */
  readonly isNear: boolean;
  /** In pixels, to hold the place of what is not drawn. */
  readonly width: number;
}

/** Taken for the width of an element until it is known. */
const WIDTH_PX = 260;

/** Tells whenever an element comes as near to the view of the page as `margin` says, or leaves; answers what ends that. */
export function watchView(
  element: Element,
  margin: string,
  onChange: (place: IntersectionObserverEntry) => void,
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
 * Whether an element is worth drawing whole. Twenty thousand tiles take seconds, and a window shows some hundreds. Without
 * `isOn` everything is.
 */
export function useNearView<E extends HTMLElement>(isOn: boolean): NearView<E> {
  const ref = useRef<E>(null);
  const [seen, setSeen] = useState({ isNear: false, width: WIDTH_PX });
  useEffect(() => {
    const element = ref.current;
    if (!isOn || element === null) {
      return undefined;
    }
    return watchView(element, '50%', ({ isIntersecting, boundingClientRect }) => {
      // What has the focus keeps it, wherever the page is scrolled to.
      const isNear = isIntersecting || element.contains(document.activeElement);
      setSeen({ isNear, width: boundingClientRect.width });
    });
  }, [isOn]);
  return { ref, isNear: !isOn || seen.isNear, width: seen.width };
}

/** How high tiles stand that wrap within a width. */
export function fieldHeight(
  count: number,
  { width, tile }: { readonly width: number; readonly tile: number },
): number {
  return Math.ceil(count / Math.max(1, Math.floor(width / tile))) * tile;
}
