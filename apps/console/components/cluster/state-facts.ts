import type { Family, ViewState } from '@skep/reasons';

/** The `state:` filter values of each family. `progressing` includes `waiting`, and `attention` includes `warning`. */
const FILTER_VALUES: Readonly<Record<Family, readonly string[]>> = {
  ok: ['healthy'],
  go: ['progressing'],
  wait: ['waiting', 'progressing'],
  bad: ['attention'],
  warn: ['warning', 'attention'],
  off: ['inactive'],
};

/** What `state:` can ask of a row; `word` is its state in the reader's language. */
export function stateFacts(state: ViewState, word: string): readonly string[] {
  return [word, ...FILTER_VALUES[state.family]];
}
