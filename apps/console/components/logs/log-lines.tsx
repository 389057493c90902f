'use client';

import clsx from 'clsx';
import {
  useCallback,
  useEffect,
  useEffectEvent,
  useLayoutEffect,
  useRef,
  useState,
  type CSSProperties,
  type RefObject,
} from 'react';
import { useTranslations } from 'use-intl';

import { nameColumnWidth } from '../../logs/settings.ts';
import type { LogsHandle } from '../../logs/use-logs.ts';
import { Button } from '../../ui/controls/button.tsx';
import { useClock } from '../../ui/format/quantity.tsx';
import { LogRow, type LineLinks } from './log-row.tsx';
import { useBoundary } from './use-boundary.ts';

const ROW_PX = 20;
const OVERSCAN_ROWS = 30;
const WRAPPED_ROWS = 400;

interface LogLinesProps {
  readonly logs: LogsHandle;
  readonly names: readonly string[];
  /** Each task's index in the colour palette. */
  readonly colours: readonly number[];
  readonly isWrapped: boolean;
  readonly isFollowing: boolean;
  readonly onFollow: (isFollowing: boolean) => void;
  readonly links: LineLinks;
}

/** Scroll position at which the last line shows, in px. */
function endOf(element: HTMLElement): number {
  return element.scrollHeight - element.clientHeight;
}

/** Returns whether the user scrolled up from the last followed position. New lines alone do not count. */
function hasScrolledUp(element: HTMLElement, followedAtPx: number): boolean {
  return element.scrollTop < Math.min(followedAtPx, endOf(element)) - ROW_PX;
}

/** Auto-scroll pauses while text is selected. */
function isSelecting(): boolean {
  return (window.getSelection()?.toString() ?? '') !== '';
}

/** Requests the rows to render. Wrapped rows surround `anchor`, or else end with the last line. */
function useRowWindow(
  box: RefObject<HTMLElement | null>,
  { setWindow, shown }: LogsHandle,
  isWrapped: boolean,
  anchor: number | undefined,
) {
  const [rowsBefore, setRowsBefore] = useState(WRAPPED_ROWS);
  const [rowsAfter, setRowsAfter] = useState(WRAPPED_ROWS);
  const wrappedFrom = Math.max(0, (anchor ?? shown) - rowsBefore);
  const wrappedTo = anchor === undefined ? shown + 50 : anchor + rowsAfter;
  const updateWindow = useCallback(() => {
    const element = box.current;
    if (isWrapped) {
      setWindow(wrappedFrom, wrappedTo);
    } else if (element !== null) {
      const first = Math.floor(element.scrollTop / ROW_PX);
      const count = Math.ceil(element.clientHeight / ROW_PX);
      setWindow(Math.max(0, first - OVERSCAN_ROWS), first + count + OVERSCAN_ROWS);
    }
  }, [box, isWrapped, setWindow, wrappedFrom, wrappedTo]);
  return {
    updateWindow,
    showEarlier: () => setRowsBefore(rowsBefore + WRAPPED_ROWS),
    showLater: isWrapped && wrappedTo < shown ? () => setRowsAfter(rowsAfter + WRAPPED_ROWS) : undefined,
  };
}

/**
 * Shows log lines as a virtual list of 20 px rows. With wrapping, it renders a few hundred lines at their natural
 * height.
 */
export function LogLines({ logs, names, colours, isWrapped, isFollowing, onFollow, links }: LogLinesProps) {
  const t = useTranslations('logs');
  const clock = useClock();
  const box = useRef<HTMLDivElement>(null);
  const seenCount = useRef(0);
  const followedAt = useRef(0);
  const [missed, setMissed] = useState(0);
  const { shown, boundary, from, lines } = logs;
  const { isHeld, isActive, release } = useBoundary(box, logs, {
    isFollowing,
    rowPx: isWrapped ? undefined : ROW_PX,
  });
  const { updateWindow, showEarlier, showLater } = useRowWindow(
    box,
    logs,
    isWrapped,
    isActive && boundary >= 0 ? boundary : undefined,
  );

  const stopFollowing = useCallback(() => {
    seenCount.current = shown;
    onFollow(false);
  }, [onFollow, shown]);

  // Wrapped rows differ in height, so the end moves when new rows replace the first ones.
  const firstWrapped = isWrapped ? from : 0;
  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) {
      return;
    }
    // The scroll event arrives a frame late, so check here to avoid pulling the user back to the end.
    if (isFollowing && hasScrolledUp(element, followedAt.current)) {
      stopFollowing();
    } else if (isFollowing && !isSelecting()) {
      element.scrollTop = endOf(element);
      followedAt.current = element.scrollTop;
      seenCount.current = shown;
      // The count of missed lines depends on the scroll position, which only the DOM has.
      // oxlint-disable-next-line react/set-state-in-effect
      setMissed(0);
    } else {
      // The old position would stop the next follow at once. Until the pause has rendered, it keeps a resize from scrolling.
      followedAt.current = isFollowing ? followedAt.current : 0;
      // Lines that are loaded again are not new.
      seenCount.current = isHeld ? shown : seenCount.current;
      setMissed(Math.max(0, shown - seenCount.current));
    }
    updateWindow();
  }, [shown, isFollowing, isHeld, stopFollowing, updateWindow, lines.length, firstWrapped]);

  // The histogram and notices appear later and shrink the list, which would hide its last lines.
  const onResize = useEffectEvent(() => {
    const element = box.current;
    if (element !== null && isFollowing && !hasScrolledUp(element, followedAt.current) && !isSelecting()) {
      element.scrollTop = endOf(element);
      followedAt.current = element.scrollTop;
    }
    updateWindow();
  });
  useEffect(() => {
    const observer = new ResizeObserver(onResize);
    if (box.current !== null) {
      observer.observe(box.current);
    }
    // A resize or rotation moves the scroll position. Its event comes before the scroll event, which would pause.
    const onWindowResize = () => {
      followedAt.current = 0;
      onResize();
    };
    window.addEventListener('resize', onWindowResize);
    return () => {
      window.removeEventListener('resize', onWindowResize);
      observer.disconnect();
    };
  }, []);

  const middle = isFollowing ? lines.length - 1 : Math.floor(lines.length / 2);
  const tabStop = lines[boundary - from] ?? lines[middle];
  const linkTitle = t('lineLink');
  const rows = lines.map((line, index) => (
    <LogRow
      key={line.seq}
      line={line}
      clock={clock}
      name={names[line.task] ?? ''}
      colour={colours[line.task] ?? 0}
      isWrapped={isWrapped}
      isBoundary={from + index === boundary}
      links={links}
      linkTitle={linkTitle}
      isTabStop={line === tabStop}
    />
  ));
  return (
    <div className="relative min-h-0 flex-1">
      <div
        ref={box}
        role="log"
        aria-live="off"
        aria-label={t('lines')}
        tabIndex={0}
        onScroll={() => {
          const element = box.current;
          if (element !== null && isFollowing && hasScrolledUp(element, followedAt.current)) {
            stopFollowing();
          } else if (
            element !== null &&
            !isFollowing &&
            !isHeld &&
            endOf(element) - element.scrollTop < ROW_PX * 2
          ) {
            if (showLater === undefined) {
              onFollow(true);
            } else {
              showLater();
            }
          }
          updateWindow();
        }}
        // A focused link must not scroll out of the rendered rows.
        onKeyUp={({ target }) => target instanceof HTMLAnchorElement && isFollowing && stopFollowing()}
        onWheel={release}
        onPointerDown={release}
        onKeyDown={(event) => {
          release();
          if (event.key === 'End') {
            onFollow(true);
          }
        }}
        style={{ '--name': `${String(nameColumnWidth(names))}ch` } as CSSProperties}
        className={clsx(
          'absolute inset-0 overflow-auto bg-bg py-1 focus-visible:outline-offset-[-2px]',
          // Scroll anchoring moves up when the first rows are removed, which would look like a scroll by the user.
          isFollowing && '[overflow-anchor:none]',
        )}
      >
        {isWrapped ? (
          <div>
            {from > 0 ? (
              <Button tone="ghost" className="mx-2 sm:mx-4" onClick={showEarlier}>
                {t('showEarlier', { count: from })}
              </Button>
            ) : null}
            {rows}
          </div>
        ) : (
          <div className="relative min-w-full" style={{ height: shown * ROW_PX, width: 'max-content' }}>
            <div style={{ transform: `translateY(${String(from * ROW_PX)}px)` }}>{rows}</div>
          </div>
        )}
      </div>
      {!isFollowing && missed > 0 ? (
        <button
          type="button"
          onClick={() => {
            onFollow(true);
          }}
          className="absolute bottom-3 left-1/2 -translate-x-1/2 animate-rise rounded-full border border-control bg-raised px-3 py-1 text-xs shadow-float"
        >
          {t('newLines', { count: missed })}
        </button>
      ) : null}
    </div>
  );
}
