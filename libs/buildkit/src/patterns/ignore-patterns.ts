import { posix } from 'node:path';

import { matchEnds, nameMatcher, type Token } from './wildcards.ts';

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

  constructor(patterns: readonly string[]) {
    this.#rules = patterns.map((pattern) => ({
      isException: pattern.startsWith('!'),
      tokens: tokensOf(pattern.replace(/^!/, '')),
    }));
    this.hasExceptions = this.#rules.some(({ isException }) => isException);
  }

  /** A pattern that matches a directory also matches everything in it. */
  excludes(relativePath: string): boolean {
    const names = relativePath.split('/');
    return this.#rules.findLast(({ tokens }) => matchEnds(tokens, names).length > 0)?.isException === false;
  }
}

function tokensOf(pattern: string): readonly Token[] {
  const names = posix.normalize(pattern).replace(/\/$/, '').split('/');
  return names.flatMap((name, index): Token[] => {
    if (name === '**' && index < names.length - 1) {
      return ['any'];
    }
    return name.startsWith('**') ? ['any', nameMatcher(name)] : [nameMatcher(name)];
  });
}
