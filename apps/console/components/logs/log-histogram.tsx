'use client';

import clsx from 'clsx';
import { useRef, useState, type KeyboardEvent, type PointerEvent } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import {
  LEVELS,
  timeRangeOf,
  edgesOf,
  moveEdge,
  type TimeRange,
  type Edges,
  type Histogram,
  type Level,
} from '../../logs/histogram.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Clock } from '../../ui/format/quantity.tsx';

const FILL: Readonly<Record<Level, string>> = {
  E: 'bg-bad',
  W: 'bg-warn',
  I: 'bg-accent/45',
  D: 'bg-off/45',
};
const SIDES = [0, 1] as const;

interface LogHistogramProps {
  readonly histogram: Histogram;
  /** Whether lines before the first bar are missing. */
  readonly isCutOff: boolean;
  readonly selection: TimeRange | undefined;
  readonly onSelect: (selection: TimeRange | undefined) => void;
}

/**
 * Shows lines per level over time. The user selects a time range by dragging, or by moving its edges with the arrow
 * keys.
 */
export function LogHistogram({ isCutOff, ...props }: LogHistogramProps) {
  const t = useTranslations('logs');
  return (
    <div className="flex gap-1.5 border-b border-line px-4 pt-2 pb-1 sm:px-6">
      {isCutOff ? (
        <span className="grid h-10 shrink-0 place-items-center hatch rounded-sm px-3 text-2xs">
          {t('notLoaded')}
        </span>
      ) : null}
      <Bars {...props} />
    </div>
  );
}

function Bars({ histogram, selection, onSelect }: Omit<LogHistogramProps, 'isCutOff'>) {
  const t = useTranslations('logs');
  const format = useFormatter();
  const box = useRef<HTMLDivElement>(null);
  const [dragged, setDragged] = useState<Edges>();
  const { bars, fromMs, stepMs } = histogram;
  const count = bars.length;
  const edges = edgesOf(histogram, selection);
  // The selection includes the bar where the drag started, in either direction.
  const shown: Edges =
    dragged === undefined ? edges : [Math.min(...dragged), Math.min(count, Math.max(...dragged) + 1)];
  const maxCount = Math.max(1, ...bars.map((bar) => bar.reduce((sum, each) => sum + each, 0)));
  const totals = LEVELS.map((_, at) => bars.reduce((sum, bar) => sum + (bar[at] ?? 0), 0));
  const barAt = ({ clientX }: PointerEvent): number => {
    const { left, width } = box.current?.getBoundingClientRect() ?? { left: 0, width: 1 };
    return Math.max(0, Math.min(count - 1, Math.floor(((clientX - left) / Math.max(1, width)) * count)));
  };
  const onKey = (event: KeyboardEvent, side: 0 | 1) => {
    const moved = moveEdge(edges, side, event.key, count);
    if (moved !== undefined) {
      event.preventDefault();
      onSelect(timeRangeOf(histogram, moved));
    }
  };
  const timeAt = (edge: number) =>
    format.dateTime(fromMs + edge * stepMs, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
  const leftOf = (edge: number) => `${String((edge / count) * 100)}%`;
  return (
    <div className="min-w-0 flex-1">
      <div
        ref={box}
        className="relative h-10 touch-pan-y select-none"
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
            setDragged(undefined);
            onSelect(timeRangeOf(histogram, shown));
          }
        }}
        onPointerCancel={() => {
          setDragged(undefined);
        }}
      >
        <div
          role="img"
          aria-label={t('histogram', {
            lines: totals.reduce((sum, each) => sum + each, 0),
            errors: totals[0] ?? 0,
            warnings: totals[1] ?? 0,
          })}
          className="flex h-full items-end gap-px"
        >
          {bars.map((bar, at) => (
            <span
              key={fromMs + at * stepMs}
              className={clsx(
                'flex h-full min-w-0 flex-1 flex-col justify-end',
                (at < shown[0] || at >= shown[1]) && 'opacity-30',
              )}
            >
              {LEVELS.map((level, index) => {
                const lines = bar[index] ?? 0;
                return lines === 0 ? null : (
                  <span
                    key={level}
                    className={clsx('min-h-0.5', FILL[level])}
                    style={{ height: `${String((lines / maxCount) * 100)}%` }}
                  />
                );
              })}
            </span>
          ))}
        </div>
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
        {selection === undefined ? null : (
          <span className="inline-flex items-center gap-2 text-xs text-text">
            <span>
              <Clock atMs={selection.fromMs} /> – <Clock atMs={selection.toMs} />
            </span>
            <Button
              tone="ghost"
              className="h-6!"
              onClick={() => {
                onSelect(undefined);
              }}
            >
              {t('resetZoom')}
            </Button>
          </span>
        )}
        <Clock atMs={fromMs + count * stepMs} />
      </div>
    </div>
  );
}
