export { IgnorePatterns, ignoreLines } from './ignore-patterns.ts';
export { hasWildcard, matchEnds, modifierTokens, nameMatcher } from './wildcards.ts';
