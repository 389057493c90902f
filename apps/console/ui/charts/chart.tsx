'use client';

import clsx from 'clsx';
import { Download, Table2 } from 'lucide-react';
import Link from 'next/link';
import { useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { download } from '../browser/download.ts';
import { LazyBoundary, lazyNamed } from '../browser/lazy.tsx';
import { IconButton } from '../controls/button.tsx';
import { scaleBytes, useCpusParts, useDuration } from '../format/quantity.tsx';
import { Panel } from '../layout/panel.tsx';
import { Tooltip } from '../popups/tooltip.tsx';
import {
  PLOT_MARGINS,
  missingSpans,
  placeMarks,
  rankMarks,
  shownBounds,
  summaryOf,
  formatMarks,
  toCsv,
  type ChartData,
  type ChartMark,
  type ChartUnit,
  type Gap,
} from './chart-model.ts';
import { seriesStyle } from './series.tsx';

/** uPlot is loaded lazily with the first chart. */
const ChartCanvas = lazyNamed(async () => (await import('./chart-canvas.tsx')).ChartCanvas);

const DAY_MS = 86_400_000;
/** The width of a mark's touch target. */
const MARK_PX = 24;
/** The maximum number of missing spans whose times are listed. */
const LISTED_SPANS_MAX = 3;
const SWATCH_CLASS = 'mr-1.5 inline-block w-3 border-current align-middle';
const MARK_TONES = { go: 'text-go', warn: 'text-warn', bad: 'text-bad' } as const;

function useValueText(unit: ChartUnit): (value: number, axisTop?: number) => string {
  const format = useFormatter();
  const cpusParts = useCpusParts();
  return (value, axisTop) => {
    if (unit === 'cpus') {
      return cpusParts(value, axisTop).join(' ');
    }
    if (unit === 'ratio') {
      return format.number(value, { style: 'percent', maximumSignificantDigits: 2 });
    }
    if (unit === 'milliseconds' || unit === 'perSecond') {
      const [shown, suffix] =
        unit === 'perSecond' ? [value, '/s'] : value < 1000 ? [value, ' ms'] : [value / 1000, ' s'];
      return `${format.number(shown, { maximumSignificantDigits: 3 })}${suffix}`;
    }
    const scaled = scaleBytes(value);
    const number = format.number(scaled.value, { maximumFractionDigits: scaled.value < 10 ? 1 : 0 });
    return `${number} ${scaled.unit}${unit === 'bytesPerSecond' ? '/s' : ''}`;
  };
}

/** Returns a time formatter that includes the date for charts longer than two days. */
function useTimeText({ lines, stepMs }: ChartData): (atMs: number) => string {
  const format = useFormatter();
  const isLong = (lines[0]?.avg.length ?? 0) * stepMs > 2 * DAY_MS;
  return (atMs) =>
    format.dateTime(atMs, {
      ...(isLong ? { day: 'numeric', month: 'short' } : {}),
      ...(isLong && stepMs >= DAY_MS ? {} : { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }),
    });
}

interface PlotProps {
  readonly title: string;
  /** Must keep its identity until the data changes. */
  readonly data: ChartData;
  /** Events to annotate. */
  readonly marks: readonly ChartMark[];
}

interface ChartProps extends Omit<PlotProps, 'data'> {
  readonly data: ChartData | undefined;
  /** Shown without data, in the same height. */
  readonly empty?: string;
  /** The latest value, shown as the headline. */
  readonly current?: number | undefined;
  readonly isCompact?: boolean;
  /** The base name of the CSV download. */
  readonly file: string;
}

/** Shows a time series chart with a text summary, a table view and a CSV download. */
export function Chart({ title, data, empty, current, isCompact = false, marks, file }: ChartProps) {
  const t = useTranslations('usage');
  const valueText = useValueText(data?.unit ?? 'ratio');
  const [isTable, setTable] = useState(false);
  const View = isTable ? ValueTable : Plot;
  const actions = data && (
    <>
      <IconButton
        label={t('tableOf', { name: title })}
        aria-pressed={isTable}
        onClick={() => setTable(!isTable)}
      >
        <Table2 size={14} />
      </IconButton>
      <IconButton
        label={t('csvOf', { name: title })}
        onClick={() => download(`${file}.csv`, toCsv(data), 'text/csv')}
      >
        <Download size={14} />
      </IconButton>
    </>
  );
  return (
    <Panel isFlush title={title} actions={actions}>
      <div className="flex h-48 flex-col px-4 py-2">
        {isCompact && data !== undefined ? (
          <p className="text-xl font-semibold figures">
            <span className="sr-only">{t('current')} </span>
            {current === undefined ? '–' : valueText(current)}
          </p>
        ) : null}
        {data === undefined ? (
          <p className="m-auto text-center text-muted">{empty}</p>
        ) : (
          <View title={title} data={data} marks={marks} />
        )}
      </div>
    </Panel>
  );
}

function Plot({ title, data, marks }: PlotProps) {
  const t = useTranslations('usage');
  const valueText = useValueText(data.unit);
  const timeText = useTimeText(data);
  const duration = useDuration();
  const [step, setStep] = useState<number>();
  const [width, setWidth] = useState<number>();
  const lastStep = Math.max(1, (data.lines[0]?.avg.length ?? 0) - 1);
  const untilMs = data.fromMs + lastStep * data.stepMs;
  const gaps = missingSpans(data);
  const summary = [
    ...data.lines.map((line) => {
      const found = summaryOf(line, data);
      return found === undefined
        ? t('lineUnknown', { name: line.label })
        : t('lineSummary', {
            name: line.label,
            average: valueText(found.average),
            peak: valueText(found.peak),
            time: timeText(found.peakAtMs),
          });
    }),
    ...data.bounds.map(({ label, value }) => `${label} ${valueText(value)}`),
    ...useGapTexts(data, gaps),
    t('stepLength', { duration: duration(data.stepMs) }),
  ];
  const legendText = ({ label, avg }: ChartData['lines'][number]) => {
    const value = avg[step ?? -1] ?? undefined;
    return step === undefined ? label : `${label} ${value === undefined ? '–' : valueText(value)}`;
  };
  return (
    <figure aria-label={[title, ...summary].join('. ')} className="m-0 flex min-h-0 flex-1 flex-col">
      <div className="relative min-h-0 flex-1">
        <GapBands gaps={gaps} lastStep={lastStep} />
        <LazyBoundary fallback={null}>
          <ChartCanvas
            data={data}
            formatValue={valueText}
            formatTime={timeText}
            onStep={setStep}
            onWidth={setWidth}
          />
        </LazyBoundary>
        {width === undefined ? null : (
          <Marks data={data} placed={placeMarks(marks, { ...data, untilMs }, MARK_PX / width)} />
        )}
      </div>
      <Tooltip text={<Lines texts={summary} />} side="bottom">
        <figcaption tabIndex={0} className="flex max-w-full gap-3 self-start text-xs text-muted figures">
          {step === undefined ? null : <span>{timeText(data.fromMs + step * data.stepMs)}</span>}
          {data.lines.map((line, index) => (
            <span key={line.key} className="truncate">
              <span className={clsx(SWATCH_CLASS, 'series border-t-2')} style={seriesStyle(index)} />
              {legendText(line)}
            </span>
          ))}
          {(step === undefined ? shownBounds(data) : []).map(({ label }, index) => (
            <span key={label} className="truncate">
              <span
                className={clsx(SWATCH_CLASS, 'border-t', index === 0 ? 'border-dashed' : 'border-dotted')}
              />
              {label}
            </span>
          ))}
        </figcaption>
      </Tooltip>
    </figure>
  );
}

function Lines({ texts }: { readonly texts: readonly string[] }) {
  return <span className="whitespace-pre-line">{texts.join('\n')}</span>;
}

/** Returns the description of the missing spans, or nothing if there are none. */
function useGapTexts(data: ChartData, gaps: readonly Gap[]): readonly string[] {
  const t = useTranslations('usage');
  const timeText = useTimeText(data);
  const at = (step: number) => timeText(data.fromMs + step * data.stepMs);
  const spans = gaps
    .slice(-LISTED_SPANS_MAX)
    .map(({ first, end }) =>
      end === data.lines[0]?.avg.length
        ? t('gapSince', { from: at(first) })
        : first === 0
          ? t('gapBefore', { until: at(end) })
          : t('gapBetween', { from: at(first), until: at(end) }),
    );
  return gaps.length === 0 ? [] : [t('gaps', { spans: spans.join(', '), more: gaps.length - spans.length })];
}

/** Shades each missing span, from the last value before it to the first value after it. */
function GapBands({ gaps, lastStep }: { readonly gaps: readonly Gap[]; readonly lastStep: number }) {
  const t = useTranslations('usage');
  const percent = (steps: number) => `${String((Math.max(0, steps) / lastStep) * 100)}%`;
  return (
    <div aria-hidden="true" className="pointer-events-none absolute" style={PLOT_MARGINS}>
      {gaps.map(({ first, end }) => (
        <div
          key={first}
          className="@container absolute inset-y-0 bg-muted/10"
          style={{ left: percent(first - 1), right: percent(lastStep - end) }}
        >
          <span className="mt-5 hidden text-center text-xs text-muted @min-[3.25rem]:block">
            {t('noData')}
          </span>
        </div>
      ))}
    </div>
  );
}

type PlacedMarks = ReturnType<typeof placeMarks>;

/** Shows event annotations above the plot. A deployment also gets a vertical line. */
function Marks({ data, placed }: { readonly data: ChartData; readonly placed: PlacedMarks }) {
  const timeText = useTimeText(data);
  return (
    <div className="pointer-events-none absolute" style={PLOT_MARGINS}>
      {placed.map(({ position, marks }) => {
        const texts = formatMarks(marks, timeText);
        const { tone = 'go', glyph, href, isDeployment = false } = rankMarks(marks).at(-1) ?? {};
        const attributes = {
          'aria-label': texts.join(' · '),
          className: 'pointer-events-auto absolute -top-6 -left-3 size-6 rounded-sm text-center text-xs/6',
          children: glyph,
        };
        return (
          <div
            key={position}
            className={clsx(
              'absolute inset-y-0 border-current/35',
              MARK_TONES[tone],
              isDeployment && 'border-l',
            )}
            style={{ left: `${String(position * 100)}%` }}
          >
            <Tooltip text={<Lines texts={texts} />}>
              {href === undefined ? (
                <span role="img" tabIndex={0} {...attributes} />
              ) : (
                <Link href={href} prefetch={false} {...attributes} />
              )}
            </Tooltip>
          </div>
        );
      })}
    </div>
  );
}

function ValueTable({ title, data }: PlotProps) {
  const t = useTranslations('usage');
  const valueText = useValueText(data.unit);
  const timeText = useTimeText(data);
  const cell = (value: number | null | undefined) =>
    value === null || value === undefined ? t('noData') : valueText(value);
  const steps = (data.lines[0]?.avg ?? []).map((_, step) => step).reverse();
  return (
    <div className="min-h-0 overflow-auto" tabIndex={0} role="region" aria-label={title}>
      <table className="w-full text-right text-xs figures">
        <thead className="text-muted">
          <tr>
            <th scope="col" className="py-1 text-left font-medium">
              {t('time')}
            </th>
            {data.lines.flatMap(({ key, label }) => [
              <th key={`${key} average`} scope="col" className="py-1 pl-3 font-medium">
                {t('averageOf', { name: label })}
              </th>,
              <th key={`${key} peak`} scope="col" className="py-1 pl-3 font-medium">
                {t('peakOf', { name: label })}
              </th>,
            ])}
          </tr>
        </thead>
        <tbody>
          {steps.map((step) => (
            <tr key={step} className="border-t border-line/60">
              <th scope="row" className="py-1 text-left font-normal">
                {timeText(data.fromMs + step * data.stepMs)}
              </th>
              {data.lines.flatMap(({ key, avg, max }) => [
                <td key={`${key} average`} className="pl-3">
                  {cell(avg[step])}
                </td>,
                <td key={`${key} peak`} className="pl-3">
                  {cell(max[step])}
                </td>,
              ])}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
