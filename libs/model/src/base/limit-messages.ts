import type { z } from 'zod';

const UNITS: Readonly<Record<string, string>> = { array: 'item', set: 'item', string: 'character' };

function describeLimit(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== 'too_big' && issue.code !== 'too_small') {
    return undefined;
  }
  const isMax = issue.code === 'too_big';
  const limit = Number(isMax ? issue.maximum : issue.minimum);
  const unit = UNITS[issue.origin];
  if (unit === undefined) {
    const bounds = isMax ? ['at most', 'less than'] : ['at least', 'greater than'];
    return `must be ${bounds[issue.inclusive === false ? 1 : 0] ?? ''} ${String(limit)}`;
  }
  const amount = `${String(limit)} ${unit}${limit === 1 ? '' : 's'}`;
  if (issue.exact === true) {
    return `must have exactly ${amount}`;
  }
  if (!isMax) {
    return limit === 1 ? 'must not be empty' : `must have at least ${amount}`;
  }
  const { length } = issue.input as { readonly length?: number };
  const given = length === undefined ? '' : `has ${String(length)} ${unit}s but `;
  return `${given}may have at most ${amount}; ${unit === 'item' ? 'remove some' : 'shorten it'}`;
}

/** Parse options that state a size limit and its remedy in plain words. A schema's own message takes precedence. */
export const PLAIN_LIMITS = { error: describeLimit } as const;
