/** Category of a palette item. Its label is the message `palette.<category>`. */
export type Category = 'page' | 'action' | 'service' | 'stack' | 'node' | 'setting';

/** Query prefixes that select one category. */
export const PREFIXES = { '>': 'action', '#': 'service', '@': 'node', ':': 'setting' } as const;

export interface PaletteQuery {
  readonly text: string;
  /** Undefined means all categories. */
  readonly category: Category | undefined;
}

export function parseQuery(input: string): PaletteQuery {
  const trimmed = input.trimStart();
  const found = Object.entries(PREFIXES).find(([prefix]) => trimmed.startsWith(prefix));
  return found === undefined
    ? { text: input, category: undefined }
    : { text: trimmed.slice(1).trimStart(), category: found[1] };
}
