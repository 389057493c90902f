import { compileTemplate, formatDurationMs, SwarmError, type Template } from '@skep/kernel';

import { harmless, harmlessJson, harmlessLine } from './harmless.ts';

/** Prints text for people on standard output. What others wrote in it cannot steer the terminal. */
export function print(text: string): void {
  process.stdout.write(`${harmless(text)}\n`);
}

/** The same on standard error: warnings, progress, what is not the answer. */
export function note(text: string): void {
  process.stderr.write(`${harmless(text)}\n`);
}

/** Prints warnings, such as those of a response, on standard error. */
export function noteWarnings(warnings: readonly string[] = []): void {
  warnings.forEach((warning) => note(`warning: ${warning}`));
}

/** Prints a text that is the answer itself: byte for byte into a file or pipe, harmless on a terminal. */
export function printExactly(text: string): void {
  process.stdout.write(process.stdout.isTTY ? harmless(text) : text);
}

export function printJson(value: unknown, indent = 2): void {
  process.stdout.write(`${harmlessJson(value, indent)}\n`);
}

/** Rows for people: columns as wide as their widest cell, two blanks between them. */
export function renderTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [header, ...rows].map((row) => row.map(harmlessLine));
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

/** "3 minutes ago" in the short form of tables: `3m ago`. */
export function ago(timeMs: number | undefined, nowMs: number): string {
  return timeMs === undefined
    ? ''
    : nowMs - timeMs < 1000
      ? 'now'
      : `${formatDurationMs(nowMs - timeMs)} ago`;
}

/** The part of an id that people are shown. */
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
  /** Fields for templates that no column has, or that docker names otherwise. */
  readonly fields?: (item: T) => Readonly<Record<string, unknown>>;
}

/** Prints a list the way the flags ask for: table, one id a line, JSON, or by a template. */
export function printList<T>(listing: Listing<T>, { format = 'table', quiet }: ListOptions): void {
  const { items, header, row, id } = listing;
  if (format === 'json') {
    printJson(items);
  } else if (quiet === true) {
    items.forEach((item) => print(id(item)));
  } else if (format === 'table') {
    print(renderTable(header, items.map(row)));
  } else {
    printByTemplate(listing, format);
  }
}

function printByTemplate<T>({ items, header, row, fields }: Listing<T>, format: string): void {
  const names = header.map(fieldName);
  const rowFields = (item: T): Record<string, unknown> => {
    const cells = row(item);
    return Object.fromEntries(names.map((name, column) => [name, cells[column] ?? '']));
  };
  const fill = templateOf(format);
  const texts = items.map((item) => {
    const shown = { ...rowFields(item), ...fields?.(item) };
    // What the template prints whole is what the table shows; fields of the object itself can be named as well.
    return fill(withHidden(shown, item));
  });
  if (!/^table(\s|$)/.test(format)) {
    texts.forEach((text) => printExactly(`${text}\n`));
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

/** The fields with those of the object behind them, which `json` and `range` do not see. */
function withHidden(shown: Record<string, unknown>, item: unknown): Record<string, unknown> {
  for (const [key, value] of item !== null && typeof item === 'object' ? Object.entries(item) : []) {
    if (!Object.hasOwn(shown, key)) {
      Object.defineProperty(shown, key, { value, enumerable: false });
    }
  }
  return shown;
}

/** `DESIRED STATE` is `.DesiredState` in a template, as in docker's. */
function fieldName(title: string): string {
  return title === 'ID'
    ? title
    : title
        .toLowerCase()
        .split(' ')
        .map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
        .join('');
}

/** @throws SwarmError `invalid_argument` for what is neither a known form nor a template. */
export function templateOf(format: string): Template {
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

/** Prints one object: as JSON, or by a template. */
export function printObject(value: unknown, format: string): void {
  if (format === 'json') {
    printJson(value);
  } else {
    printExactly(`${templateOf(format)(value)}\n`);
  }
}

/** Prints objects whole: as a JSON list, or each by a template. */
export function printObjects(items: readonly unknown[], { format = 'json' }: ListOptions = {}): void {
  if (format === 'json') {
    printJson(items);
    return;
  }
  items.forEach((item) => printObject(item, format));
}
