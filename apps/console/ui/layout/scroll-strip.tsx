'use client';

import clsx from 'clsx';
import { ChevronRight } from 'lucide-react';
import { useEffect, useRef, useState, type ReactNode } from 'react';

const CURRENT_ATTRIBUTES = ['aria-current', 'aria-selected', 'aria-pressed'];
const CURRENT = '[aria-current], [aria-selected=true], [aria-pressed=true]';
/** The width of a faded edge, as in `scroll-strip` in theme.css. */
const FADE_PX = 48;
const CHEVRON = 'pointer-events-none absolute top-1/2 -translate-y-1/2 text-muted';

/** Centres the current item unless it is in full view. `scrollIntoView` would also scroll the page. */
function revealCurrent(strip: Element): void {
  const item = strip.querySelector(CURRENT)?.getBoundingClientRect();
  const { left, right } = strip.getBoundingClientRect();
  if (item !== undefined && (item.left < left + FADE_PX || item.right > right - FADE_PX)) {
    strip.scrollLeft += (item.left + item.right - left - right) / 2;
  }
}

interface ScrollStripProps {
  readonly className?: string;
  /** One element, which scrolls horizontally. */
  readonly children: ReactNode;
}

/** Marks each edge of a row of tabs that has more items beyond it, and keeps the current item in view. */
export function ScrollStrip({ className, children }: ScrollStripProps) {
  const frame = useRef<HTMLDivElement>(null);
  const [hasBefore, setBefore] = useState(false);
  const [hasAfter, setAfter] = useState(false);
  useEffect(() => {
    const strip = frame.current?.firstElementChild ?? undefined;
    if (strip === undefined) {
      return undefined;
    }
    const measure = () => {
      setBefore(strip.scrollLeft > 1);
      setAfter(strip.scrollWidth - strip.clientWidth - strip.scrollLeft > 1);
    };
    const update = () => {
      revealCurrent(strip);
      measure();
    };
    const sizes = new ResizeObserver(update);
    const items = new MutationObserver(update);
    sizes.observe(strip);
    items.observe(strip, { subtree: true, childList: true, attributeFilter: CURRENT_ATTRIBUTES });
    strip.addEventListener('scroll', measure);
    return () => {
      sizes.disconnect();
      items.disconnect();
      strip.removeEventListener('scroll', measure);
    };
  }, []);
  return (
    <div
      ref={frame}
      data-more-before={hasBefore || undefined}
      data-more-after={hasAfter || undefined}
      className={clsx('scroll-strip relative min-w-0', className)}
    >
      {children}
      {hasBefore ? (
        <ChevronRight size={16} aria-hidden="true" className={clsx(CHEVRON, 'left-0.5 rotate-180')} />
      ) : null}
      {hasAfter ? <ChevronRight size={16} aria-hidden="true" className={clsx(CHEVRON, 'right-0.5')} /> : null}
    </div>
  );
}
