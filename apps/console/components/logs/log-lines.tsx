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
} from 'react';
import { useTranslations } from 'use-intl';

import type { Level } from '../../logs/histogram.ts';
import type { LogLine } from '../../logs/ring.ts';
import { nameColumnWidth } from '../../logs/settings.ts';
import { isoTime, millisecondsOf } from '../../logs/time.ts';
import type { LogsHandle } from '../../logs/use-logs.ts';
import { seriesStyle } from '../../ui/charts/series.tsx';
import { useClock } from '../../ui/format/quantity.tsx';
import { Ansi } from './ansi.tsx';

const ROW_PX = 20;
const OVERSCAN_ROWS = 30;
const WRAPPED_ROWS = 400;

export const LEVEL_TEXT: Readonly<Record<Level, string>> = {
  E: 'text-bad font-bold',
  W: 'text-warn font-bold',
  I: 'text-muted',
  D: 'text-off',
};

interface LogLinesProps {
  readonly logs: LogsHandle;
  readonly names: readonly string[];
  /** Each task's index in the colour palette. */
  readonly colours: readonly number[];
  readonly isWrapped: boolean;
  readonly isFollowing: boolean;
  readonly onFollow: (isFollowing: boolean) => void;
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

/**
 * Shows log lines as a virtual list of 20 px rows. With wrapping, it renders the last few hundred lines at their
 * natural height.
 */
export function LogLines({ logs, names, colours, isWrapped, isFollowing, onFollow }: LogLinesProps) {
  const t = useTranslations('logs');
  const clock = useClock();
  const box = useRef<HTMLDivElement>(null);
  const seenCount = useRef(0);
  const followedAt = useRef(0);
  const [missed, setMissed] = useState(0);
  const { setWindow, shown, from, lines } = logs;

  const updateWindow = useCallback(() => {
    const element = box.current;
    if (element === null) {
      return;
    }
    if (isWrapped) {
      setWindow(Math.max(0, shown - WRAPPED_ROWS), shown + 50);
      return;
    }
    const first = Math.floor(element.scrollTop / ROW_PX);
    const count = Math.ceil(element.clientHeight / ROW_PX);
    setWindow(Math.max(0, first - OVERSCAN_ROWS), first + count + OVERSCAN_ROWS);
  }, [isWrapped, setWindow, shown]);

  /** Stops following. Resets the followed position, which would otherwise stop the next follow immediately. */
  const stopFollowing = useCallback(() => {
    seenCount.current = shown;
    followedAt.current = 0;
    onFollow(false);
  }, [onFollow, shown]);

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
      setMissed(Math.max(0, shown - seenCount.current));
    }
    updateWindow();
  }, [shown, isFollowing, stopFollowing, updateWindow, lines.length]);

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
    return () => {
      observer.disconnect();
    };
  }, []);

  const rows = lines.map((line) => (
    <Row
      key={line.seq}
      line={line}
      clock={clock}
      name={names[line.task] ?? ''}
      colour={colours[line.task] ?? 0}
      isWrapped={isWrapped}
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
          } else if (element !== null && !isFollowing && endOf(element) - element.scrollTop < ROW_PX * 2) {
            onFollow(true);
          }
          updateWindow();
        }}
        onKeyDown={(event) => {
          if (event.key === 'End') {
            onFollow(true);
          }
        }}
        style={{ '--name': `${String(nameColumnWidth(names))}ch` } as CSSProperties}
        className="absolute inset-0 overflow-auto bg-bg py-1 focus-visible:outline-offset-[-2px]"
      >
        {isWrapped ? (
          <div>{rows}</div>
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

interface RowProps {
  readonly line: LogLine;
  readonly clock: (atMs: number) => string;
  readonly name: string;
  readonly colour: number;
  readonly isWrapped: boolean;
}

function Row({ line, clock, name, colour, isWrapped }: RowProps) {
  const ms = millisecondsOf(line.tsNs);
  const time = Number.isFinite(ms) ? `${clock(ms)}.${String(ms % 1000).padStart(3, '0')}` : '';
  return (
    <div
      className={clsx(
        'flex gap-2 px-4 font-mono text-xs leading-5 hover:bg-surface sm:px-6',
        isWrapped ? 'max-sm:flex-wrap max-sm:gap-y-0' : 'h-5 whitespace-pre',
        line.level === 'E' && 'bg-bad/10',
      )}
    >
      <time dateTime={isoTime(line.tsNs)} className="shrink-0 text-muted select-none">
        {time}
      </time>
      <span className={clsx('w-2 shrink-0', LEVEL_TEXT[line.level ?? 'I'])}>{line.level ?? ' '}</span>
      <span title={name} className="series shrink-0 truncate sm:w-(--name)" style={seriesStyle(colour)}>
        {name}
      </span>
      <span
        className={clsx(
          'min-w-0',
          isWrapped ? 'break-words whitespace-pre-wrap max-sm:basis-full' : 'whitespace-pre',
        )}
      >
        <Ansi text={line.text} marks={line.marks} />
      </span>
    </div>
  );
}
