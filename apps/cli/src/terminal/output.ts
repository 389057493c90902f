import { compileTemplate, formatDurationMs, SwarmError, type Template } from '@skep/kernel';

import { sanitize, sanitizeJson, sanitizeLine } from './sanitize.ts';

/** Prints a sanitized line to stdout. */
export function print(text: string): void {
  process.stdout.write(`${sanitize(text)}\n`);
}

/** Prints a sanitized line to stderr, for warnings and progress. */
export function note(text: string): void {
  process.stderr.write(`${sanitize(text)}\n`);
}

/** Prints warnings to stderr. */
export function noteWarnings(warnings: readonly string[] = []): void {
  warnings.forEach((warning) => note(`warning: ${warning}`));
}

/** Writes text to stdout: unchanged to a file or pipe, sanitized to a terminal. */
export function printRaw(text: string): void {
  process.stdout.write(process.stdout.isTTY ? sanitize(text) : text);
}

export function printJson(value: unknown, indent = 2): void {
  process.stdout.write(`${sanitizeJson(value, indent)}\n`);
}

/** Renders left-aligned columns, separated by two spaces. */
export function renderTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [header, ...rows].map((row) => row.map(sanitizeLine));
  const widths = header.map((_, column) =>
    all.reduce((width, row) => Math.max(width, (row[column] ?? '').length), 0),
  );
  return all
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(column === row.length - 1 ? 0 : (widths[column] ?? 0)))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** Formats a relative time, such as `3m ago`. */
export function ago(timeMs: number | undefined, nowMs: number): string {
  return timeMs === undefined
    ? ''
    : nowMs - timeMs < 1000
      ? 'now'
      : `${formatDurationMs(nowMs - timeMs)} ago`;
}

/** Truncates an ID for display. */
export function shortId(id: string): string {
  return id.slice(0, 12);
}

export interface ListOptions {
  readonly format?: string;
  readonly quiet?: boolean;
}

export interface Listing<T> {
  readonly items: readonly T[];
  readonly header: readonly string[];
  readonly row: (item: T) => readonly string[];
  /** What --quiet prints. */
  readonly id: (item: T) => string;
  /** Extra template fields: those without a column, and Docker's names for columns. */
  readonly fields?: (item: T) => Readonly<Record<string, unknown>>;
}

/** Prints a list as a table, as IDs, as JSON or with a template, according to `--format` and `--quiet`. */
export function printList<T>(listing: Listing<T>, { format = 'table', quiet }: ListOptions): void {
  const { items, header, row, id } = listing;
  if (format === 'json') {
    printJson(items);
  } else if (quiet === true) {
    items.forEach((item) => print(id(item)));
  } else if (format === 'table') {
    print(renderTable(header, items.map(row)));
  } else {
    printWithTemplate(listing, format);
  }
}

function printWithTemplate<T>({ items, header, row, fields }: Listing<T>, format: string): void {
  const names = header.map(fieldName);
  const rowFields = (item: T): Record<string, unknown> => {
    const cells = row(item);
    return Object.fromEntries(names.map((name, column) => [name, cells[column] ?? '']));
  };
  const render = compileFormat(format);
  const texts = items.map((item) => {
    const shown = { ...rowFields(item), ...fields?.(item) };
    // `{{json .}}` prints the table's columns. A template can also name the fields of the object itself.
    return render(withHiddenFields(shown, item));
  });
  if (!/^table(\s|$)/.test(format)) {
    texts.forEach((text) => printRaw(`${text}\n`));
    return;
  }
  const titles = new Map(names.map((name, column) => [name.toLowerCase(), header[column] ?? '']));
  const columns = format.replace(/^table\s+/, '').split(/\\t|\t/);
  const titleOf = (column: string): string => {
    const name = /\{\{[^}]*?\.(\w+)/.exec(column)?.[1] ?? '';
    return titles.get(name.toLowerCase()) ?? name.toUpperCase();
  };
  print(
    renderTable(
      columns.map(titleOf),
      texts.map((text) => text.split('\t')),
    ),
  );
}

/** Adds the item's fields as non-enumerable properties, so that `json` and `range` skip them. */
function withHiddenFields(shown: Record<string, unknown>, item: unknown): Record<string, unknown> {
  for (const [key, value] of item !== null && typeof item === 'object' ? Object.entries(item) : []) {
    if (!Object.hasOwn(shown, key)) {
      Object.defineProperty(shown, key, { value, enumerable: false });
    }
  }
  return shown;
}

/** Converts a column header to its template field as Docker does: `DESIRED STATE` becomes `.DesiredState`. */
function fieldName(title: string): string {
  return title === 'ID'
    ? title
    : title
        .toLowerCase()
        .split(' ')
        .map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
        .join('');
}

/** Compiles a `--format` template. @throws SwarmError `invalid_argument` if the format is not a template. */
export function compileFormat(format: string): Template {
  const text = format
    .replace(/^table\s+/, '')
    .replaceAll('\\t', '\t')
    .replaceAll('\\n', '\n');
  if (!text.includes('{{')) {
    throw new SwarmError(
      'invalid_argument',
      `--format "${format}": use table, json, or a template such as '{{.Name}}'`,
    );
  }
  return compileTemplate(text, { what: '--format' });
}

export function printObject(value: unknown, format: string): void {
  if (format === 'json') {
    printJson(value);
  } else {
    printRaw(`${compileFormat(format)(value)}\n`);
  }
}

/** Prints objects as a JSON array, or each with a template. */
export function printObjects(items: readonly unknown[], { format = 'json' }: ListOptions = {}): void {
  if (format === 'json') {
    printJson(items);
    return;
  }
  items.forEach((item) => printObject(item, format));
}
