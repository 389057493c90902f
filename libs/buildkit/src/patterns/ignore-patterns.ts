import { posix } from 'node:path';

import { Budget } from '@skep/kernel/budget';

import { matchEnds, nameMatcher, type Token } from './wildcards.ts';

/** The total for all paths: enough for 100 usual patterns and 1,000,000 files. */
const STEPS_MAX = 2_000_000_000;

/** The patterns of a `.dockerignore` file, without comments and in normal form. */
export function ignoreLines(text: string): string[] {
  return text
    .replace(/^\uFEFF/, '')
    .split('\n')
    .flatMap((line) => {
      const pattern = line.startsWith('#') ? '' : line.trim();
      const isException = pattern.startsWith('!');
      const bare = (isException ? pattern.slice(1) : pattern).trim();
      if (bare === '') {
        return [];
      }
      const clean = posix
        .normalize(bare)
        .replace(/^\/(?=.)/, '')
        .replace(/(?<=.)\/$/, '');
      return [isException ? `!${clean}` : clean];
    });
}

/** Matches paths against `.dockerignore` or `--exclude` patterns. The last matching pattern decides. */
export class IgnorePatterns {
  /** Whether a file can be included although its directory is excluded. */
  readonly hasExceptions: boolean;
  readonly #rules: readonly { readonly isException: boolean; readonly tokens: readonly Token[] }[];
  readonly #budget = new Budget(
    STEPS_MAX,
    'the patterns of .dockerignore or --exclude take too long to match: use fewer or simpler patterns, or a smaller context',
  );

  constructor(patterns: readonly string[]) {
    this.#rules = patterns.map((pattern) => ({
      isException: pattern.startsWith('!'),
      tokens: tokensOf(pattern.replace(/^!/, ''), this.#budget),
    }));
    this.hasExceptions = this.#rules.some(({ isException }) => isException);
  }

  /**
   * A pattern that matches a directory also matches everything in it.
   * @throws LimitError if all calls together exceed the limit.
   */
  excludes(relativePath: string): boolean {
    const names = relativePath.split('/');
    const rule = this.#rules.findLast(({ tokens }) => {
      this.#budget.spend(tokens.length * (tokens.includes('any') ? names.length : 1));
      return matchEnds(tokens, names).length > 0;
    });
    return rule?.isException === false;
  }
}

function tokensOf(pattern: string, budget: Budget): readonly Token[] {
  const names = posix.normalize(pattern).replace(/\/$/, '').split('/');
  return names.flatMap((name, index): Token[] => {
    if (name === '**' && index < names.length - 1) {
      return ['any'];
    }
    return name.startsWith('**') ? ['any', nameMatcher(name, budget)] : [nameMatcher(name, budget)];
  });
}
