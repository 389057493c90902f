export interface Selection<T> {
  readonly selected: ReadonlySet<string>;
  /** On a phone, shows the checkboxes before a row is selected. */
  readonly isSelecting: boolean;
  readonly onChange: (selected: ReadonlySet<string>) => void;
  /** The accessible labels of a row's checkbox and of the select-all checkbox. */
  readonly labelOf: (row: T) => string;
  readonly labelOfAll: string;
}

export function toggleSelection(selected: ReadonlySet<string>, key: string): ReadonlySet<string> {
  const next = new Set(selected);
  if (!next.delete(key)) {
    next.add(key);
  }
  return next;
}

/** Adds a range of rows, in display order. */
export function extendSelection(
  selected: ReadonlySet<string>,
  keys: readonly string[],
  { from, to }: { readonly from: string | undefined; readonly to: string },
): ReadonlySet<string> {
  const end = keys.indexOf(to);
  const start = from === undefined ? end : keys.indexOf(from);
  if (end < 0 || start < 0) {
    return selected;
  }
  return new Set([...selected, ...keys.slice(Math.min(start, end), Math.max(start, end) + 1)]);
}
