import type { ViewState } from '@skep/reasons';

const RANKS = { bad: 0, warn: 1, go: 2, wait: 3, ok: 4, off: 5 } as const;

/** What a column of states sorts by: the gravest first, and by name among equals. */
export function stateOrder({ family }: ViewState, name: string): string {
  return `${String(RANKS[family])} ${name}`;
}
