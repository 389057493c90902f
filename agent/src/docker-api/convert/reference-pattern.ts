import { SwarmError } from '@skep/kernel';

const PATTERN_CHARS_MAX = 512;

/** A wildcard, or a test for one character. */
type Token = '*' | ((char: string) => boolean);

/**
 * Whether an image name matches a `reference` filter: a glob over the whole name, or over the name without tag or
 * digest. `*` stays within one path component, as in Go's path.Match.
 */
export function matchesReference(pattern: string, name: string): boolean {
  const bare = name.replace(/@.*$/, '').replace(/:[^/:]+$/, '');
  const tokens = tokenize(pattern);
  return matchesTokens(tokens, name) || matchesTokens(tokens, bare);
}

function tokenize(pattern: string): readonly Token[] {
  const parts = pattern.length > PATTERN_CHARS_MAX ? undefined : (pattern.match(/\[[^\]]+\]|\\.|./gs) ?? []);
  if (parts === undefined || parts.some((part) => part === '[' || part === '\\')) {
    throw new SwarmError(
      'invalid_argument',
      `invalid filter 'reference=${pattern.slice(0, 200)}': syntax error in pattern`,
    );
  }
  return parts.map((part): Token => {
    if (part === '*') {
      return part;
    }
    if (!part.startsWith('[')) {
      return (char) => (part === '?' ? char !== '/' : char === part.at(-1));
    }
    const isNegated = part.startsWith('[^');
    const ranges = [...part.slice(isNegated ? 2 : 1, -1).matchAll(/\\?(.)(?:-\\?(.))?/gs)];
    return (char) => ranges.some(([, low = '', high = low]) => low <= char && char <= high) !== isNegated;
  });
}

/** Tracks all reachable positions at once, so no pattern causes backtracking. */
function matchesTokens(tokens: readonly Token[], text: string): boolean {
  let reached = [true];
  for (const token of tokens) {
    const next = [token === '*' && reached[0] === true];
    for (let at = 0; at < text.length; at += 1) {
      const char = text.charAt(at);
      next.push(
        token === '*'
          ? reached[at + 1] === true || (next[at] === true && char !== '/')
          : reached[at] === true && token(char),
      );
    }
    reached = next;
  }
  return reached[text.length] === true;
}
