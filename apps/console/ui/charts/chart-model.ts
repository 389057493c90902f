/** What a chart shows, and all that is decided about it without a browser. */
export type ChartUnit = 'cpus' | 'bytes' | 'bytesPerSecond';
type Values = readonly (number | null)[];

export interface ChartLine {
  readonly key: string;
  readonly label: string;
  /** One value a step; null where nothing is known. */
  readonly avg: Values;
  readonly max: Values;
}

/** A dashed line across: what is reserved, or allowed. */
interface ChartBound {
  readonly label: string;
  readonly value: number;
}

export interface ChartMark {
  readonly atMs: number;
  readonly glyph: string;
  readonly tone: 'go' | 'warn' | 'bad';
  readonly text: string;
  /** The page with more about it. */
  readonly href?: string | undefined;
}

export interface ChartData {
  readonly fromMs: number;
  readonly stepMs: number;
  readonly unit: ChartUnit;
  readonly lines: readonly ChartLine[];
  readonly bounds: readonly ChartBound[];
}

/** A bound that is further away would press the lines to the floor: it is told in words alone. */
const BOUND_REACH = 4;
const ROUND = [1, 2, 4, 5, 10] as const;
/** Of the marks at one place. */
const SAID_MAX = 5;

/** 0 where nothing is known. */
export function highestOf(lines: readonly Values[]): number {
  return lines.flat().reduce<number>((highest, value) => Math.max(highest, value ?? 0), 0);
}

/** The bounds that have their place in the picture. */
export function shownBounds({ lines, bounds }: Pick<ChartData, 'lines' | 'bounds'>): readonly ChartBound[] {
  const highest = highestOf(lines.map(({ max }) => max));
  return bounds.filter(({ value }) => value <= highest * BOUND_REACH);
}

/** Where the scale ends: a number that people read at an axis. Of bytes that is a power of two, and so is its half. */
export function topOf(highest: number, unit: ChartUnit): number {
  if (highest <= 0) {
    return 1;
  }
  if (unit !== 'cpus') {
    let top = 2;
    while (top < highest) {
      top *= 2;
    }
    return top;
  }
  const size = 10 ** Math.floor(Math.log10(highest));
  return size * (ROUND.find((each) => each * size >= highest) ?? 10);
}

interface Summary {
  readonly average: number;
  readonly peak: number;
  readonly peakAtMs: number;
}

/** Undefined when nothing is known. */
export function summaryOf(
  { avg, max }: Pick<ChartLine, 'avg' | 'max'>,
  { fromMs, stepMs }: Pick<ChartData, 'fromMs' | 'stepMs'>,
): Summary | undefined {
  const known = avg.filter((value) => value !== null);
  if (known.length === 0) {
    return undefined;
  }
  const peak = Math.max(...max.map((value) => value ?? 0));
  return {
    average: known.reduce((sum, value) => sum + value, 0) / known.length,
    peak,
    peakAtMs: fromMs + Math.max(0, max.indexOf(peak)) * stepMs,
  };
}

/** Steps between two gaps: a line has no length there, so they need a point. */
export function lonelySteps(values: Values): number[] {
  return values.flatMap((value, at) =>
    value !== null && (values[at - 1] ?? null) === null && (values[at + 1] ?? null) === null ? [at] : [],
  );
}

interface PlacedMark {
  /** From 0 at the left end to 1 at the right. */
  readonly place: number;
  /** What happened there, the oldest first. */
  readonly marks: readonly ChartMark[];
}

/** Marks that would cover one another stand together, at the place of the first. */
export function placeMarks(
  marks: readonly ChartMark[],
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  leastApart: number,
): readonly PlacedMark[] {
  const placed: { place: number; marks: ChartMark[] }[] = [];
  for (const mark of [...marks].sort((a, b) => a.atMs - b.atMs)) {
    const place = (mark.atMs - fromMs) / Math.max(1, untilMs - fromMs);
    const last = placed.at(-1);
    if (last !== undefined && place - last.place < leastApart) {
      last.marks.push(mark);
    } else if (place >= 0 && place <= 1) {
      placed.push({ place, marks: [mark] });
    }
  }
  return placed;
}

/** Marks that stand together in one line: the last of them, and how many there were before. */
export function textOf(marks: readonly ChartMark[], timeText: (atMs: number) => string): string {
  const said = marks.slice(-SAID_MAX).map(({ atMs, text }) => `${timeText(atMs)} ${text}`);
  const rest = marks.length - said.length;
  return [...(rest > 0 ? [`+${String(rest)}`] : []), ...said].join(' · ');
}

/** The same figures as a text for spreadsheets: time, then average and peak of each line. */
export function toCsv({ fromMs, stepMs, lines }: ChartData): string {
  const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;
  const head = ['time', ...lines.flatMap(({ key }) => [`${key}.avg`, `${key}.max`])].map(quoted);
  const rows = (lines[0]?.avg ?? []).map((_, step) => [
    new Date(fromMs + step * stepMs).toISOString(),
    ...lines.flatMap(({ avg, max }) => [avg[step] ?? '', max[step] ?? '']),
  ]);
  return [head, ...rows].map((row) => `${row.join(',')}\r\n`).join('');
}
