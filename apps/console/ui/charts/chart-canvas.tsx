'use client';

import { useEffect, useEffectEvent, useRef } from 'react';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';

import { PLOT_MARGINS, isLabelUncut, maxValue, isolatedSteps, shownBounds, axisMax } from './chart-model.ts';
import type { ChartData } from './chart-model.ts';
import { seriesStyle } from './series.tsx';

/** The distances between time ticks. Labels have no seconds, so closer ticks would repeat. */
const TICK_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 5760, 10_080, 20_160].map(
  (minutes) => minutes * 60_000,
);
/** The sync key that gives all charts of a page the same crosshair. */
const CURSOR_SYNC_KEY = 'page';

/** A position outside the plot, in pixels. */
const NO_CROSSHAIR = { left: -10, top: -10 };

interface ChartCanvasProps {
  readonly data: ChartData;
  /** `top` is the maximum of the axis. */
  readonly formatValue: (value: number, top: number) => string;
  readonly formatTime: (atMs: number) => string;
  /** Reports the step under the crosshair, which another chart can also move. */
  readonly onStep: (step: number | undefined) => void;
  /** Reports the width of the plot area in pixels. */
  readonly onWidth: (width: number) => void;
}

/** Draws the lines with uPlot. It is hidden from screen readers, because the caption has the same information. */
export function ChartCanvas({ data, formatValue, formatTime, onStep, onWidth }: ChartCanvasProps) {
  const box = useRef<HTMLDivElement>(null);
  /** Preserves the crosshair position when the data changes. */
  const crosshair = useRef(NO_CROSSHAIR);
  const valueText = useEffectEvent(formatValue);
  const timeText = useEffectEvent(formatTime);
  const reportStep = useEffectEvent(onStep);
  const reportWidth = useEffectEvent(onWidth);
  useEffect(() => {
    const host = box.current;
    if (host === null) {
      return undefined;
    }
    let plot: uPlot | undefined;
    const destroy = () => {
      if (plot !== undefined) {
        const { left = NO_CROSSHAIR.left, top = NO_CROSSHAIR.top } = plot.cursor;
        crosshair.current = { left, top };
        plot.destroy();
      }
    };
    const callbacks = { formatValue: valueText, formatTime: timeText, onStep: reportStep };
    const draw = () => {
      destroy();
      plot = new uPlot(
        optionsOf(data, host, { ...callbacks, crosshair: crosshair.current }),
        toColumns(data),
        host.querySelector<HTMLElement>('[data-plot]') ?? host,
      );
    };
    draw();
    const resizeObserver = new ResizeObserver(() => {
      plot?.setSize({ width: host.clientWidth, height: host.clientHeight });
      reportWidth(host.clientWidth - PLOT_MARGINS.left - PLOT_MARGINS.right);
    });
    resizeObserver.observe(host);
    // A canvas must be redrawn when the theme changes.
    const themeObserver = new MutationObserver(draw);
    themeObserver.observe(document.documentElement, { attributeFilter: ['data-theme'] });
    return () => {
      resizeObserver.disconnect();
      themeObserver.disconnect();
      destroy();
    };
  }, [data]);
  return (
    <div
      ref={box}
      aria-hidden="true"
      className="h-full min-w-0 overflow-hidden [&_.u-cursor-x]:border-muted!"
    >
      <div data-plot="" />
      {data.lines.map((line, index) => (
        <span key={line.key} data-colour="" className="series hidden" style={seriesStyle(index)} />
      ))}
      <span data-colour="" className="hidden text-muted" />
      <span data-colour="" className="hidden text-line" />
    </div>
  );
}

function toColumns(data: ChartData): uPlot.AlignedData {
  const times = (data.lines[0]?.avg ?? []).map((_, step) => data.fromMs + step * data.stepMs);
  return [
    times,
    ...data.lines.map(({ avg }) => [...avg]),
    ...shownBounds(data).map(({ value }) => times.map(() => value)),
  ];
}

function timeLabels(plot: uPlot, ticks: number[], formatTime: (atMs: number) => string): (string | null)[] {
  const { min = 0, max = 0 } = plot.scales['x'] ?? {};
  const plotPx = plot.width - PLOT_MARGINS.left - PLOT_MARGINS.right;
  return ticks.map((atMs) => {
    const label = formatTime(atMs);
    return isLabelUncut(label, ((max - atMs) / (max - min)) * plotPx) ? label : null;
  });
}

interface PlotOptions extends Omit<ChartCanvasProps, 'data' | 'onWidth'> {
  readonly crosshair: typeof NO_CROSSHAIR;
}

function optionsOf(
  data: ChartData,
  host: HTMLElement,
  { crosshair, formatValue, formatTime, onStep }: PlotOptions,
): uPlot.Options {
  const colours = [...host.querySelectorAll('[data-colour]')].map((probe) => getComputedStyle(probe).color);
  const muted = colours.at(-2) ?? '';
  const grid = colours.at(-1) ?? '';
  const bounds = shownBounds(data);
  const top = axisMax(
    maxValue([...data.lines.map(({ avg }) => avg), bounds.map(({ value }) => value)]),
    data.unit,
  );
  const font = `11px ${getComputedStyle(host).fontFamily}`;
  const axis = { stroke: muted, font, ticks: { show: false } } as const;
  return {
    width: host.clientWidth,
    height: host.clientHeight,
    ms: 1,
    padding: [PLOT_MARGINS.top, PLOT_MARGINS.right, 0, 0],
    legend: { show: false },
    cursor: {
      ...crosshair,
      y: false,
      points: { show: false },
      drag: { x: false, y: false, setScale: false },
      sync: { key: CURSOR_SYNC_KEY, scales: ['x', null] },
    },
    scales: { x: { time: true }, y: { range: [0, top] } },
    axes: [
      {
        ...axis,
        size: PLOT_MARGINS.bottom,
        gap: 9,
        incrs: TICK_STEPS_MS,
        space: 80,
        grid: { show: false },
        values: (plot, splits) => timeLabels(plot, splits, formatTime),
      },
      {
        ...axis,
        size: PLOT_MARGINS.left,
        grid: { stroke: grid, width: 1 },
        splits: () => [0, top / 2, top],
        values: (_plot, splits) => splits.map((value) => formatValue(value, top)),
      },
    ],
    series: [
      {},
      ...data.lines.map(({ avg }, index) => {
        const isolated = isolatedSteps(avg);
        return {
          stroke: colours[index] ?? muted,
          width: 1.5,
          points: { show: isolated.length > 0, filter: () => isolated, size: 3 },
        };
      }),
      ...bounds.map((_, index) => ({
        stroke: muted,
        width: 1,
        dash: index === 0 ? [6, 4] : [2, 3],
        points: { show: false },
      })),
    ],
    hooks: {
      setCursor: [
        (plot) => {
          onStep(plot.cursor.idx ?? undefined);
        },
      ],
    },
  };
}
