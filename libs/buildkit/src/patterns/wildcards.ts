import { SwarmError } from '@skep/kernel';
import type { Budget } from '@skep/kernel/budget';

/** Matches one item, or as `'any'` every sequence of items. */
export type Token = 'any' | ((item: string) => boolean);

/**
 * Returns every index at which a match that starts at `start` can end, in ascending order. It does not backtrack, so
 * no pattern takes more than `tokens * items` steps.
 */
export function matchEnds(tokens: readonly Token[], items: readonly string[], start = 0): readonly number[] {
  let ends = [start];
  for (const token of tokens) {
    const [first] = ends;
    if (first === undefined) {
      break;
    }
    ends =
      token === 'any'
        ? Array.from({ length: items.length - first + 1 }, (_, offset) => first + offset)
        : ends.filter((at) => at < items.length && token(items[at] ?? '')).map((at) => at + 1);
  }
  return ends;
}

function tokenOf(text: string): Token {
  if (text === '*') {
    return 'any';
  }
  const literal = unescaped(text);
  return (character) => text === '?' || character === literal;
}

function unescaped(text: string): string {
  return text.replace(/^\\(?=.)/su, '');
}

/** The pattern of a variable modifier: `*`, `?` and backslash escapes. */
export function modifierTokens(pattern: string): readonly Token[] {
  return (pattern.match(/\\?./gsu) ?? []).map(tokenOf);
}

export function hasWildcard(path: string): boolean {
  return /[*?[]/.test(path.replaceAll(/\\./gs, ''));
}

/** Matches one file name by the rules of Go's `filepath.Match`. It pays for the worst case of each match. */
export function nameMatcher(pattern: string, budget?: Budget): (name: string) => boolean {
  if (!/[*?[\\]/.test(pattern)) {
    return (name) => name === pattern;
  }
  // The matches are read lazily, because each unclosed bracket takes a scan of the pattern.
  const tokens = Array.from(pattern.matchAll(/\[(?:\\.|[^\]\\])+\]|\\?./gsu), ([text]) => {
    if (text === '[') {
      const message = `syntax error in pattern "${pattern.slice(0, 900)}": write [[] for a literal bracket`;
      throw new SwarmError('invalid_argument', message);
    }
    return text.startsWith('[') ? characterClass(text.slice(1, -1)) : tokenOf(text);
  });
  // Most names differ in the literal start or end, which is cheap to compare.
  const parts = pattern.split(/[*?[\]\\]/);
  const [start = '', end = ''] = [parts[0], parts.at(-1)];
  return (name) => {
    if (!name.startsWith(start) || !name.endsWith(end)) {
      return false;
    }
    budget?.spend(pattern.length * name.length);
    const characters = Array.from(name);
    return matchEnds(tokens, characters).at(-1) === characters.length;
  };
}

function characterClass(body: string): Token {
  const isNegated = body.startsWith('^');
  const ranges = [...body.slice(isNegated ? 1 : 0).matchAll(/(\\?.)(?:-(\\?.))?/gsu)].map(
    ([, low = '', high = low]) => [unescaped(low), unescaped(high)] as const,
  );
  return (character) => ranges.some(([low, high]) => low <= character && character <= high) !== isNegated;
}
