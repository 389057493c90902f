import { gapsOf } from './chart-model.ts';

type Values = readonly (number | null)[];

/**
 * Returns the top of a sparkline's scale: `max` if given, otherwise 1.5 times the largest value, so that a steady line
 * is not at the upper edge.
 */
export function sparkTop(values: Values, max: number | undefined): number {
  return max ?? Math.max(0, ...values.map((value) => value ?? 0)) * 1.5;
}

/** Returns the first step in which any of the lines has a value. */
export function firstKnownStep(lines: readonly Values[]): number {
  const steps = lines
    .map((values) => values.findIndex((value) => value !== null))
    .filter((step) => step >= 0);
  return steps.length === 0 ? 0 : Math.min(...steps);
}

/** SVG paths in a box that is one unit wide per step and one unit high. */
interface SparkPaths {
  readonly width: number;
  readonly line: string;
  /** The area below the line. */
  readonly area: string;
  /** The spans without data. */
  readonly gaps: string;
}

/** Returns the paths of a sparkline. A value covers its entire step, so a single one is a line and not a dot. */
export function sparkPaths(all: Values, top: number): SparkPaths {
  // The last step is empty until its first sample arrives.
  const values = all.at(-1) === null ? all.slice(0, -1) : all;
  const gaps = gapsOf(values);
  const yOf = (step: number): string => (1 - Math.min(1, (values[step] ?? 0) / (top || 1))).toFixed(2);
  const runs = [0, ...gaps.map(({ end }) => end)].flatMap((first, index) => {
    const end = gaps[index]?.first ?? values.length;
    const points = values.slice(first, end).map((_, at) => `L${String(first + at + 0.5)} ${yOf(first + at)}`);
    return first === end
      ? []
      : [{ first: String(first), path: `M${String(first)} ${yOf(first)}${points.join('')}H${String(end)}` }];
  });
  return {
    width: Math.max(1, values.length),
    line: runs.map(({ path }) => path).join(''),
    area: runs.map(({ first, path }) => `${path}V1H${first}Z`).join(''),
    gaps: gaps.map(({ first, end }) => `M${String(first)} 0H${String(end)}V1H${String(first)}Z`).join(''),
  };
}
