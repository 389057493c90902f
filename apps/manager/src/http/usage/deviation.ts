import type { UsageTrend } from '@skep/contract';

type Values = readonly (number | null)[];

/**
 * Sorts tasks by their deviation from the mean, so that outliers such as a memory leak come first. CPU and memory have
 * equal weight, each relative to its mean.
 */
export function byDeviation<T extends Omit<UsageTrend, 'id'>>(tasks: readonly T[]): T[] {
  const cpuDeviations = deviations(tasks.map(({ cpusUsed }) => cpusUsed));
  const memoryDeviations = deviations(tasks.map(({ memoryUsedBytes }) => memoryUsedBytes));
  return tasks
    .map((task, index) => ({ task, deviation: (cpuDeviations[index] ?? 0) + (memoryDeviations[index] ?? 0) }))
    .sort((a, b) => b.deviation - a.deviation || (a.task.name < b.task.name ? -1 : 1))
    .map(({ task }) => task);
}

/** Returns the mean absolute deviation of each series from the mean of all, relative to that mean. */
function deviations(lines: readonly Values[]): number[] {
  const means = (lines[0] ?? []).map((_, step) => mean(lines.map((line) => line[step] ?? null)));
  const scale = mean(means) ?? 0;
  return lines.map((line) => {
    const distances = line.map((value, step) =>
      value === null ? null : Math.abs(value - (means[step] ?? value)),
    );
    return scale === 0 ? 0 : (mean(distances) ?? 0) / scale;
  });
}

/** Ignores gaps. */
function mean(values: Values): number | null {
  let sum = 0;
  let count = 0;
  for (const value of values) {
    if (value !== null) {
      sum += value;
      count += 1;
    }
  }
  return count === 0 ? null : sum / count;
}
