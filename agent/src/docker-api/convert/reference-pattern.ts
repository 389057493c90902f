import { nameMatcher } from '@skep/buildkit/patterns';
import { SwarmError } from '@skep/kernel';

const PATTERN_CHARS_MAX = 512;

/**
 * Returns whether an image name matches a `reference` filter, a glob over the name with or without its tag or digest.
 * `*` does not match a slash, as in Go's path.Match.
 */
export function matchesReference(pattern: string, name: string): boolean {
  const bare = name.replace(/@.*$/, '').replace(/:[^/:]+$/, '');
  const matchers = matchersOf(pattern);
  return [name, bare]
    .map((text) => text.split('/'))
    .some(
      (parts) =>
        parts.length === matchers.length && matchers.every((matches, at) => matches(parts[at] ?? '')),
    );
}

/** Returns one matcher per path component. */
function matchersOf(pattern: string): readonly ((part: string) => boolean)[] {
  if (pattern.length > PATTERN_CHARS_MAX || /[[\\]/.test(pattern.replaceAll(/\[[^\]]+\]|\\./gs, ''))) {
    throw new SwarmError(
      'invalid_argument',
      `invalid filter 'reference=${pattern.slice(0, 200)}': syntax error in pattern`,
    );
  }
  return pattern.split(/\/(?![^[]*\])/).map((name) => nameMatcher(name));
}
