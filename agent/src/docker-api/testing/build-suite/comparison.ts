import type { BuildResult } from './case-runner.ts';
import type { BuildCase } from './cases.ts';

/**
 * Reduces results to what must be equal on both engines. An error message only has to match the case's pattern. An
 * equivalent Dockerfile has other steps, so its history and layers do not count.
 */
export function comparable({ builds }: BuildCase, results: readonly BuildResult[]): readonly object[] {
  return results.map((result, index) => {
    const { error, equivalent } = builds[index] ?? {};
    if (error !== undefined && isExpectedOutcome(error, result)) {
      return { ...result, error: `matches /${error}/` };
    }
    return equivalent === undefined
      ? result
      : { ...result, history: undefined, layers: undefined, created: undefined };
  });
}

/** Whether a build failed with the given error, or succeeded if none is given. */
export function isExpectedOutcome(pattern: string | undefined, { exit, error = '' }: BuildResult): boolean {
  return pattern === undefined ? exit === 0 : exit !== 0 && new RegExp(pattern, 'is').test(error);
}
