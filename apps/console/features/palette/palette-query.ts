/** What an entry of the palette is; its name is the message `palette.…`. */
export type Sort = 'page' | 'action' | 'service' | 'stack' | 'node' | 'setting';

/** A first character that asks for one sort alone. */
export const PREFIXES = { '>': 'action', '#': 'service', '@': 'node', ':': 'setting' } as const;

export interface PaletteQuery {
  readonly text: string;
  /** Every sort when it is undefined. */
  readonly sort: Sort | undefined;
}

export function readQuery(typed: string): PaletteQuery {
  const trimmed = typed.trimStart();
  const found = Object.entries(PREFIXES).find(([prefix]) => trimmed.startsWith(prefix));
  return found === undefined
    ? { text: typed, sort: undefined }
    : { text: trimmed.slice(1).trimStart(), sort: found[1] };
}
