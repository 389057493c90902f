'use client';

import clsx from 'clsx';
import { memo, useRef, useState, type KeyboardEvent, type PointerEvent } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { LOG_LEVELS, type LogHistogram as Histogram, type LogLevel } from '@skep/model/log-search';

import { moveEdge, timeRangeOf, totalsOf, type Edges, type TimeRange } from '../../logs/histogram.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Clock, useClock } from '../../ui/format/quantity.tsx';

const FILL: Readonly<Record<LogLevel, string>> = {
  E: 'bg-bad',
  W: 'bg-warn',
  I: 'bg-accent/45',
  D: 'bg-off/45',
};
const SIDES = [0, 1] as const;

interface LogHistogramProps {
  readonly histogram: Histogram;
  /** The counts before this time are missing. */
  readonly countedFromMs: number | undefined;
  readonly isZoomed: boolean;
  readonly onZoom: (range: TimeRange | undefined) => void;
}

/** Shows lines per level over time. The user zooms with a click or a drag, or moves the edges with the arrow keys. */
export function LogHistogram(props: LogHistogramProps) {
  const t = useTranslations('logs');
  return (
    <div className="flex gap-1.5 border-b border-line px-4 pt-2 pb-1 sm:px-6">
      {(props.countedFromMs ?? Infinity) < props.histogram.fromMs + props.histogram.stepMs ? (
        <span className="grid h-10 shrink-0 place-items-center hatch rounded-sm px-3 text-2xs">
          {t('notCounted')}
        </span>
      ) : null}
      <Brush {...props} />
    </div>
  );
}

interface BarsProps extends Pick<LogHistogramProps, 'histogram' | 'countedFromMs'> {
  /** The edges of the selection. */
  readonly from: number;
  readonly to: number;
}

/** Memoized, because the viewer renders with every new line. */
const Bars = memo(function Bars({ histogram, countedFromMs = 0, from, to }: BarsProps) {
  const t = useTranslations('logs');
  const clock = useClock();
  const { bars, fromMs, stepMs } = histogram;
  const maxCount = Math.max(1, ...bars.map((bar) => totalsOf({ bars: [bar] }).all));
  return (
    <div
      role="img"
      aria-label={t('histogram', totalsOf(histogram))}
      className="flex h-full items-end sm:gap-px"
    >
      {bars.map((bar, at) => (
        <span
          key={fromMs + at * stepMs}
          title={t('bar', { time: clock(fromMs + at * stepMs), ...totalsOf({ bars: [bar] }) })}
          className={clsx(
            'flex h-full min-w-0 flex-1 flex-col justify-end hover:bg-raised',
            (at < from || at >= to) && 'opacity-30',
            fromMs + (at + 1) * stepMs <= countedFromMs && 'hatch',
          )}
        >
          {LOG_LEVELS.map((level, index) => {
            const lines = bar[index] ?? 0;
            return lines === 0 ? null : (
              <span
                key={level}
                className={clsx('mx-auto min-h-0.5 w-full max-w-10', FILL[level])}
                style={{ height: `${String((lines / maxCount) * 100)}%` }}
              />
            );
          })}
        </span>
      ))}
    </div>
  );
});

function Brush({ histogram, countedFromMs, isZoomed, onZoom }: LogHistogramProps) {
  const t = useTranslations('logs');
  const format = useFormatter();
  const box = useRef<HTMLDivElement>(null);
  const [dragged, setDragged] = useState<Edges>();
  /** The selection by keyboard, until Enter applies it. */
  const [moved, setMoved] = useState<Edges>();
  const { bars, fromMs, stepMs } = histogram;
  const count = bars.length;
  const edges = moved ?? [0, count];
  // The selection includes the bar where the drag started, in either direction.
  const shown: Edges =
    dragged === undefined ? edges : [Math.min(...dragged), Math.min(count, Math.max(...dragged) + 1)];
  const zoom = () => {
    setDragged(undefined);
    setMoved(undefined);
    onZoom(timeRangeOf(histogram, shown));
  };
  const barAt = ({ clientX }: PointerEvent): number => {
    const { left, width } = box.current?.getBoundingClientRect() ?? { left: 0, width: 1 };
    return Math.max(0, Math.min(count - 1, Math.floor(((clientX - left) / Math.max(1, width)) * count)));
  };
  const onKey = (event: KeyboardEvent, side: 0 | 1) => {
    const next = moveEdge(edges, side, event.key, count);
    if (next !== undefined || event.key === 'Escape') {
      event.preventDefault();
      setMoved(next);
    } else if (event.key === 'Enter') {
      zoom();
    }
  };
  const timeAt = (edge: number) =>
    format.dateTime(fromMs + edge * stepMs, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
  const leftOf = (edge: number) => `${String((edge / count) * 100)}%`;
  return (
    <div className="min-w-0 flex-1">
      <div
        ref={box}
        className="relative h-10 cursor-zoom-in touch-pan-y select-none"
        onPointerDown={(event) => {
          if (event.button === 0) {
            event.currentTarget.setPointerCapture(event.pointerId);
            setDragged([barAt(event), barAt(event)]);
          }
        }}
        onPointerMove={(event) => {
          if (dragged !== undefined) {
            setDragged([dragged[0], barAt(event)]);
          }
        }}
        onPointerUp={() => {
          if (dragged !== undefined) {
            zoom();
          }
        }}
        onPointerCancel={() => {
          setDragged(undefined);
        }}
      >
        <Bars histogram={histogram} countedFromMs={countedFromMs} from={shown[0]} to={shown[1]} />
        {SIDES.map((side) => (
          <span
            key={side}
            role="slider"
            tabIndex={0}
            aria-label={t(side === 0 ? 'edgeFrom' : 'edgeTo')}
            aria-valuemin={0}
            aria-valuemax={count}
            aria-valuenow={edges[side]}
            aria-valuetext={timeAt(edges[side])}
            onKeyDown={(event) => {
              onKey(event, side);
            }}
            className="absolute inset-y-0 -ml-px w-0.5 rounded-full bg-control"
            style={{ left: leftOf(shown[side]) }}
          />
        ))}
      </div>
      <div className="flex h-6 items-center justify-between text-2xs text-muted">
        <Clock atMs={fromMs} />
        {moved === undefined && !isZoomed ? null : (
          <Button
            tone="ghost"
            className="h-6!"
            onClick={moved === undefined ? () => onZoom(undefined) : zoom}
          >
            {t(moved === undefined ? 'resetZoom' : 'zoom')}
          </Button>
        )}
        <Clock atMs={fromMs + count * stepMs} />
      </div>
    </div>
  );
}
