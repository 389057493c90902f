/** Category of a palette item. Its label is the message `palette.<category>`. */
export type Sort = 'page' | 'action' | 'service' | 'stack' | 'node' | 'setting';

/** Query prefixes that select one category. */
export const PREFIXES = { '>': 'action', '#': 'service', '@': 'node', ':': 'setting' } as const;

export interface PaletteQuery {
  readonly text: string;
  /** Undefined means all categories. */
  readonly sort: Sort | undefined;
}

export function readQuery(typed: string): PaletteQuery {
  const trimmed = typed.trimStart();
  const found = Object.entries(PREFIXES).find(([prefix]) => trimmed.startsWith(prefix));
  return found === undefined
    ? { text: typed, sort: undefined }
    : { text: trimmed.slice(1).trimStart(), sort: found[1] };
}
