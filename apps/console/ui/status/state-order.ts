import type { ViewState } from '@skep/reasons';

const RANKS = { bad: 0, warn: 1, go: 2, wait: 3, ok: 4, off: 5 } as const;

/** Returns the sort key of a state column: most severe first, then by name. */
export function stateOrder({ family }: ViewState, name: string): string {
  return `${String(RANKS[family])} ${name}`;
}
