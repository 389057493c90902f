import type { Verdict } from './verdict.ts';

/** One measurement after a step. */
export interface UsageSample {
  readonly series: string;
  /** Identifies the measured process. */
  readonly instance: string;
  readonly step: number;
  readonly value: number;
}

const row = (title: string, ...cells: readonly (string | number)[]): string =>
  title.padEnd(44) + cells.map((cell) => String(cell).padStart(11)).join('');

export const STEP_HEADER = row('STEP', 'REQUESTS', 'FAILED', 'LOST ROWS', '  NEEDLESS RESTARTS');

/** Returns the row of a step, a line for each cause of failed requests, and the violations. */
export function formatVerdict(title: string, startedMs: number, verdict: Verdict): string[] {
  const { requests, failures, lostRows, needlessRestarts, violations } = verdict;
  const causes = [...Map.groupBy(failures, ({ error = '' }) => error)].map(([error, results]) => {
    const times = results.map(({ sentMs }) => (sentMs - startedMs) / 1000);
    const period = `${Math.min(...times).toFixed(1)} to ${Math.max(...times).toFixed(1)} s`;
    return `      ${String(results.length)} sent from ${period}: ${error}`;
  });
  return [
    row(title, requests, failures.length, lostRows, needlessRestarts),
    ...causes,
    ...violations.map((violation) => `      FAIL ${violation}`),
  ];
}

/** Returns the growth of each series during the longest life of its process, because a restart hides a leak. */
export function formatGrowth(samples: readonly UsageSample[]): string[] {
  const rows = [...Map.groupBy(samples, ({ series }) => series)].map(([series, all]) => {
    const lives = [...Map.groupBy(all, ({ instance }) => instance).values()];
    const [longest = []] = lives.toSorted((a, b) => b.length - a.length);
    const ends = [longest[0], longest.at(-1)];
    const [first = 0, last = 0] = ends.map((sample) => Math.round(sample?.value ?? 0));
    return row(series, ends.map((sample) => sample?.step).join('-'), first, last, last - first);
  });
  return [row('USAGE', 'STEPS', 'FIRST', 'LAST', 'GROWTH'), ...rows];
}
