import { stripVTControlCharacters } from 'node:util';

import { mergeOutcomes, type Failure, type Outcome } from './outcome.ts';
import type { JobResult } from './run-job.ts';

/** The time of a whole run, including installation. */
export interface RunTime {
  readonly seconds: number;
  /** Of the whole machine, so it includes containers and the kernel. */
  readonly cpuSeconds: number;
  readonly cpus: number;
}

const FAILURES_SHOWN = 12;
const MESSAGE_CHARS = 2000;
const SLOWEST_SHOWN = 8;

const seconds = (value: number): string => `${value.toFixed(0)} s`;

export function formatCounts({ passed, failures, skipped }: Outcome): string {
  return `${passed} passed, ${failures.length} failed, ${skipped.length} skipped`;
}

/** Returns the progress line for a job that has ended. */
export function formatJob({ job, outcome, seconds: wall, cpuSeconds }: JobResult): string {
  const status = outcome.failures.length === 0 ? 'ok  ' : 'FAIL';
  const cpu = cpuSeconds === undefined ? '' : `, CPU ${seconds(cpuSeconds)}`;
  const tests = job.runner.kind === 'command' ? '' : `${formatCounts(outcome)} in `;
  return `${status} ${job.id.padEnd(28)} ${tests}${seconds(wall)}${cpu}`;
}

/** Returns the failures with their messages, shortened to fit the end of a CI log. */
export function formatFailures(failures: readonly Failure[]): readonly string[] {
  const shown = failures.slice(0, FAILURES_SHOWN).map(({ name, message }) => {
    const text = stripVTControlCharacters(message).trim();
    // An assertion explains itself at the start, and the output of a command at the end.
    const half = MESSAGE_CHARS / 2;
    const short = text.length > MESSAGE_CHARS ? `${text.slice(0, half)}\n...\n${text.slice(-half)}` : text;
    return `FAILED ${name}\n${short.replaceAll(/^/gm, '    ')}`;
  });
  const more = failures.length - shown.length;
  return more > 0 ? [...shown, `${more} more failures are in the logs.`] : shown;
}

/** Returns the time and CPU usage of each step, the slowest files, and the totals. */
export function formatTimes(results: readonly JobResult[], run: RunTime): readonly string[] {
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  const row = (step: string, ...cells: readonly string[]): string =>
    [step.padEnd(14), ...cells.map((cell) => cell.padStart(9))].join('');
  const steps = [...Map.groupBy(results, ({ job }) => job.step)].map(([step, stepResults]) => {
    const cpu = stepResults.flatMap(({ cpuSeconds }) => cpuSeconds ?? []);
    const { passed } = mergeOutcomes(stepResults.map(({ outcome }) => outcome));
    const time = seconds(sum(stepResults.map((result) => result.seconds)));
    return row(step, String(passed), time, cpu.length === 0 ? '-' : seconds(sum(cpu)));
  });
  const slowest = results
    .flatMap(({ outcome }) => outcome.fileTimes)
    .toSorted((a, b) => b.seconds - a.seconds)
    .slice(0, SLOWEST_SHOWN)
    .map((time) => `${seconds(time.seconds).padStart(7)}  ${time.file}`);
  const busy = (100 * run.cpuSeconds) / (run.seconds * run.cpus);
  return [
    row('Step', 'Passed', 'Time', 'CPU'),
    ...steps,
    ...(slowest.length > 0 ? ['', 'Slowest files:', ...slowest] : []),
    '',
    `Total: ${formatClock(run.seconds)}, CPU ${seconds(run.cpuSeconds)} (${busy.toFixed(0)}% of ${run.cpus} CPUs)`,
  ];
}

/** Formats a duration as minutes and seconds, such as `19:05`. */
export function formatClock(totalSeconds: number): string {
  const rounded = Math.round(totalSeconds);
  return `${Math.floor(rounded / 60)}:${String(rounded % 60).padStart(2, '0')}`;
}

/** Returns a line for each test file that ran a second time. */
export function formatReruns({ reruns }: Outcome): readonly string[] {
  return reruns.map((file) => `RERUN ${file}: its process crashed, so it ran a second time`);
}
