/** The data model of charts, and the layout logic that needs no browser. */
export type ChartUnit = 'cpus' | 'bytes' | 'bytesPerSecond' | 'milliseconds' | 'perSecond' | 'ratio';
type Values = readonly (number | null)[];

export interface ChartLine {
  readonly key: string;
  readonly label: string;
  /** One value per step. Null is a gap. */
  readonly avg: Values;
  readonly max: Values;
}

/** A dashed horizontal line, such as a reservation or limit. */
interface ChartBound {
  readonly label: string;
  readonly value: number;
}

export interface ChartMark {
  /** A deployment or rollback. It takes precedence over nearby marks, which are often its effects. */
  readonly isDeployment: boolean;
  readonly atMs: number;
  readonly glyph: string;
  readonly tone: 'go' | 'warn' | 'bad';
  readonly text: string;
  /** The URL of a page with details. */
  readonly href?: string | undefined;
}

export interface ChartData {
  readonly fromMs: number;
  readonly stepMs: number;
  readonly unit: ChartUnit;
  readonly lines: readonly ChartLine[];
  readonly bounds: readonly ChartBound[];
}

/** The margins around the plot area, in pixels. The marks are in the top margin. */
export const PLOT_MARGINS = { top: 24, right: 12, bottom: 24, left: 74 } as const;

/** The lowest maximum of an axis. */
const AXIS_MIN = { cpus: 0.001, bytes: 2, bytesPerSecond: 2, milliseconds: 1, perSecond: 0.1, ratio: 0.01 };
/** Samples reach every manager within this time. */
const SAMPLE_LAG_MS = 120_000;
/** A generous average for the font of the axes. */
const CHARACTER_PX = 6.5;
/** A bound above this multiple of the maximum would flatten the lines, so only the summary has it. */
const BOUND_RATIO_MAX = 2;
/** A bound below this multiple would coincide with the time axis. */
const BOUND_RATIO_MIN = 0.03;
const ROUND_FACTORS = [1, 1.2, 1.6, 2, 2.4, 3, 4, 5, 6, 8, 10] as const;
/** The maximum number of marks in one tooltip. */
const LISTED_MARKS_MAX = 5;

/** Returns the largest value, or 0 if there is none. */
export function maxValue(lines: readonly Values[]): number {
  return lines.flat().reduce<number>((highest, value) => Math.max(highest, value ?? 0), 0);
}

/** Returns the bounds that are drawn in the plot. */
export function shownBounds({ lines, bounds }: Pick<ChartData, 'lines' | 'bounds'>): readonly ChartBound[] {
  const highest = maxValue(lines.map(({ avg }) => avg));
  return bounds.filter(
    ({ value }) => value <= highest * BOUND_RATIO_MAX && value >= highest * BOUND_RATIO_MIN,
  );
}

/** Returns a round maximum for the y-axis, at most a third above the value. Bytes are round in their binary unit. */
export function axisMax(highest: number, unit: ChartUnit): number {
  const value = Math.max(highest, AXIS_MIN[unit]);
  const isBinary = unit === 'bytes' || unit === 'bytesPerSecond';
  const scale = isBinary ? 1024 ** Math.floor(Math.log2(value) / 10) : 1;
  const size = scale * 10 ** Math.floor(Math.log10(value / scale));
  const top = size * (ROUND_FACTORS.find((each) => each * size >= value) ?? 10);
  return isBinary && top >= 1000 * scale ? 1024 * scale : top;
}

interface Summary {
  readonly average: number;
  readonly peak: number;
  readonly peakAtMs: number;
}

/** Returns the average and peak of a line, or `undefined` if it has no values. */
export function summaryOf(
  { avg, max }: Pick<ChartLine, 'avg' | 'max'>,
  { fromMs, stepMs }: Pick<ChartData, 'fromMs' | 'stepMs'>,
): Summary | undefined {
  const values = avg.filter((value) => value !== null);
  if (values.length === 0) {
    return undefined;
  }
  const peak = Math.max(...max.map((value) => value ?? 0));
  return {
    average: values.reduce((sum, value) => sum + value, 0) / values.length,
    peak,
    peakAtMs: fromMs + Math.max(0, max.indexOf(peak)) * stepMs,
  };
}

/** Returns the steps between two gaps. They need a point, because no line segment reaches them. */
export function isolatedSteps(values: Values): number[] {
  return values.flatMap((value, at) =>
    value !== null && (values[at - 1] ?? null) === null && (values[at + 1] ?? null) === null ? [at] : [],
  );
}

/** Consecutive steps without data. `end` is exclusive. */
export interface Gap {
  readonly first: number;
  readonly end: number;
}

export function gapsOf(values: Values): Gap[] {
  const gaps: { first: number; end: number }[] = [];
  values.forEach((value, step) => {
    const last = gaps.at(-1);
    if (value === null && last?.end === step) {
      last.end += 1;
    } else if (value === null) {
      gaps.push({ first: step, end: step + 1 });
    }
  });
  return gaps;
}

/**
 * Returns the spans in which no line has data. It omits the steps at the edges that are normally empty: the one in
 * which the object was created, and the newest, whose samples are still on their way.
 */
export function missingSpans({ lines, stepMs }: Pick<ChartData, 'lines' | 'stepMs'>): Gap[] {
  const anyLine = (lines[0]?.avg ?? []).map(
    (_, step) => lines.map(({ avg }) => avg[step] ?? null).find((value) => value !== null) ?? null,
  );
  const pendingSteps = Math.max(1, SAMPLE_LAG_MS / stepMs);
  return gapsOf(anyLine).filter(({ first, end }) =>
    end === anyLine.length ? end - first > pendingSteps : end > 1,
  );
}

/** Returns whether a centered time label fits, given the distance from its tick to the end of the plot area. */
export function isLabelUncut(label: string, distancePx: number): boolean {
  return (label.length * CHARACTER_PX) / 2 <= distancePx + PLOT_MARGINS.right;
}

interface PlacedMark {
  /** From 0 (left) to 1 (right). */
  readonly position: number;
  /** Oldest first. */
  readonly marks: readonly ChartMark[];
}

/**
 * Positions marks on the time axis. Overlapping marks are grouped at the position of the first. The axis ends at
 * `untilMs`, the start of the last step, so the marks of that step are at its end.
 */
export function placeMarks(
  marks: readonly ChartMark[],
  { fromMs, untilMs, stepMs }: Pick<ChartData, 'fromMs' | 'stepMs'> & { readonly untilMs: number },
  minDistance: number,
): readonly PlacedMark[] {
  const placed: { position: number; marks: ChartMark[] }[] = [];
  const inRange = marks.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs + stepMs);
  for (const mark of inRange.sort((a, b) => a.atMs - b.atMs)) {
    const position = Math.min(1, (mark.atMs - fromMs) / Math.max(1, untilMs - fromMs));
    const last = placed.at(-1);
    if (last !== undefined && position - last.position < minDistance) {
      last.marks.push(mark);
    } else {
      placed.push({ position, marks: [mark] });
    }
  }
  return placed;
}

const TONE_RANKS = { go: 0, warn: 1, bad: 2 } as const;

/** Sorts a group of marks by importance. The last one represents the group. */
export function rankMarks(marks: readonly ChartMark[]): ChartMark[] {
  return marks.toSorted(
    (a, b) => Number(a.isDeployment) - Number(b.isDeployment) || TONE_RANKS[a.tone] - TONE_RANKS[b.tone],
  );
}

/** Formats a group of marks as lines: the most important ones in time order, then the count of the others. */
export function formatMarks(marks: readonly ChartMark[], timeText: (atMs: number) => string): string[] {
  const important = rankMarks(marks).slice(-LISTED_MARKS_MAX);
  const listed = marks
    .filter((mark) => important.includes(mark))
    .map(({ atMs, text }) => `${timeText(atMs)} ${text}`);
  return marks.length > listed.length ? [...listed, `+${String(marks.length - listed.length)}`] : listed;
}

/** Formats the data as CSV: the time, then the average and peak of each line. */
export function toCsv({ fromMs, stepMs, lines }: ChartData): string {
  const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;
  const head = ['time', ...lines.flatMap(({ key }) => [`${key}.avg`, `${key}.max`])].map(quoted);
  const rows = (lines[0]?.avg ?? []).map((_, step) => [
    new Date(fromMs + step * stepMs).toISOString(),
    ...lines.flatMap(({ avg, max }) => [avg[step] ?? '', max[step] ?? '']),
  ]);
  return [head, ...rows].map((row) => `${row.join(',')}\r\n`).join('');
}
