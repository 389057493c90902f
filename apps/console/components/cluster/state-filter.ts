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

/** Returns the values that the `state:` filter matches for a row. `label` is the translated state. */
export function stateFilterValues(state: ViewState, label: string): readonly string[] {
  return state.label === 'health.unknown' ? [label, 'unknown'] : [label, ...FILTER_VALUES[state.family]];
}
