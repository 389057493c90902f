import { closest, didYouMean } from '@skep/kernel/closest';

import { DIAGNOSTICS_MAX, type DocumentPath, type Report } from '../diagnostics/diagnostics.ts';
import { noEffect } from '../diagnostics/warnings.ts';
import { isNull, type ScalarTree, type Tree } from '../tree/tree.ts';

/** A node of a document, with its path. */
export interface Cursor {
  readonly tree: Tree;
  readonly path: DocumentPath;
}

/**
 * A parser and validator for one node of a document. It reports and skips invalid parts, so that one pass finds all
 * errors of a file.
 */
export interface Shape<T> {
  (cursor: Cursor, report: Report): T | undefined;
  /** Its structure, for the reference page and for editors. */
  readonly inside?: Structure;
}

/** The type that a shape produces. */
export type Output<S> = S extends Shape<infer T> ? T : never;

export interface Structure {
  readonly keys?: Readonly<Record<string, Shape<unknown>>>;
  readonly notes?: Notes;
  /** The shapes of its elements, or the alternatives of a union. */
  readonly held?: readonly Shape<unknown>[];
  /** How `held` is selected: by mapping key, by list index, or by node kind for a union. */
  readonly by?: 'name' | 'index' | 'kind';
  /** The allowed values, for an enumeration. */
  readonly words?: readonly string[];
}

export type KeyStatus = 'supported' | 'partial' | 'differs' | 'no effect' | 'rejected';

/** How a cluster treats a key, if that differs from Docker Compose. */
export interface KeyNote {
  /**
   * `changed`: it behaves differently, with a warning. `quiet`: likewise, without a warning. `refused`: it is an error.
   */
  readonly effect: 'changed' | 'quiet' | 'refused';
  /** How the reference page labels the key. A key without a note is supported. */
  readonly status: KeyStatus;
  readonly message: string;
  /** The diagnostic depends on the value, so the code that converts the value reports it. */
  readonly isValueDependent?: boolean;
}

export type Notes = Readonly<Record<string, KeyNote>>;

export function withStructure<T>(shape: Shape<T>, structure: Structure | undefined): Shape<T> {
  return Object.assign((cursor: Cursor, report: Report) => shape(cursor, report), {
    inside: structure ?? {},
  });
}

/** Quotes a value for a diagnostic. Diagnostics are logged and shown, so a possible secret yields an empty string. */
export function quoted({ tree, path }: Cursor): string {
  const mayBeSecret = path[0] === 'secrets' || path[0] === 'configs' || path.includes('environment');
  return tree.kind !== 'scalar' || mayBeSecret || path.length < 2
    ? ''
    : `"${(tree.written ?? tree.text).slice(0, 80)}" `;
}

export function reportError({ path }: Cursor, report: Report, message: string): void {
  report({ severity: 'error', path, message });
}

const KIND_NAMES = { scalar: 'a single value', list: 'a list', map: 'a mapping' } as const;

export function reportWrongKind(cursor: Cursor, report: Report, expected: string): void {
  reportError(cursor, report, `must be ${expected}, not ${KIND_NAMES[cursor.tree.kind]}`);
}

/** A scalar that `read` parses. `expected` describes the valid values in error messages. */
export function scalar<T>(
  read: (tree: ScalarTree) => T | undefined,
  expected: string,
  words: readonly string[] = [],
): Shape<T> {
  const shape: Shape<T> = (cursor, report) => {
    if (cursor.tree.kind !== 'scalar') {
      reportWrongKind(cursor, report, expected);
      return undefined;
    }
    const value = read(cursor.tree);
    if (value === undefined) {
      reportError(cursor, report, `${quoted(cursor)}is not ${expected}`);
    }
    return value;
  };
  return withStructure(shape, { words });
}

/** Accepts any value, for keys that are ignored or parsed elsewhere; see key-notes.ts. */
export const anything: Shape<true> = () => true;

export function oneOf<const W extends string>(...words: readonly W[]): Shape<W> {
  return scalar(
    ({ text }) => words.find((word) => word === text),
    `one of ${words.map((word) => (word === '' ? '""' : word)).join(', ')}`,
    words,
  );
}

/** Treats an empty string, as `${NAME:-}` produces it, like a missing key. */
export function unlessEmpty<T>(shape: Shape<T>): Shape<T> {
  return withStructure(
    (cursor, report) =>
      cursor.tree.kind === 'scalar' && cursor.tree.text === '' ? undefined : shape(cursor, report),
    shape.inside,
  );
}

/** Accepts synonyms of an enumeration's values, and upper case. */
export function withSynonyms<T>(shape: Shape<T>, synonyms: Readonly<Record<string, string>> = {}): Shape<T> {
  const words = new Map(Object.entries(synonyms));
  return withStructure(({ tree, path }, report) => {
    if (tree.kind !== 'scalar') {
      return shape({ tree, path }, report);
    }
    const word = tree.text.toLowerCase();
    return shape(
      { tree: { ...tree, text: words.get(word) ?? word, written: tree.written ?? tree.text }, path },
      report,
    );
  }, shape.inside);
}

export function list<T>(item: Shape<T>): Shape<T[]> {
  const shape: Shape<T[]> = (cursor, report) => {
    const { tree, path } = cursor;
    if (tree.kind !== 'list') {
      reportWrongKind(cursor, report, 'a list');
      return undefined;
    }
    return tree.items.flatMap((inner, index) => {
      const value = isNull(inner) ? undefined : item({ tree: inner, path: [...path, index] }, report);
      return value === undefined ? [] : [value];
    });
  };
  return withStructure(shape, { held: [item], by: 'index' });
}

export function oneOrMore<T>(item: Shape<T>): Shape<T[]> {
  const many = list(item);
  const shape: Shape<T[]> = (cursor, report) => {
    if (cursor.tree.kind === 'list') {
      return many(cursor, report);
    }
    const value = item(cursor, report);
    return value === undefined ? undefined : [value];
  };
  return withStructure(shape, { held: [item, many], by: 'kind' });
}

/** A mapping with user-defined keys. Null values are parsed too, because `data:` declares a volume. */
export function named<T>(value: Shape<T>): Shape<ReadonlyMap<string, T>> {
  const shape: Shape<ReadonlyMap<string, T>> = (cursor, report) => {
    const { tree, path } = cursor;
    if (tree.kind !== 'map') {
      reportWrongKind(cursor, report, 'a mapping of names');
      return undefined;
    }
    const found = new Map<string, T>();
    for (const [key, entry] of tree.entries) {
      const parsed = value({ tree: entry.value, path: [...path, key] }, report);
      if (parsed !== undefined) {
        found.set(key, parsed);
      }
    }
    return found;
  };
  return withStructure(shape, { held: [value], by: 'name' });
}

/** A union that selects its alternative by node kind: scalar, list or mapping. */
export function byKind<T>(shapes: Partial<Record<Tree['kind'], Shape<T>>>): Shape<T> {
  const kinds = (['scalar', 'list', 'map'] as const).filter((kind) => shapes[kind] !== undefined);
  const chosen: Shape<T> = (cursor, report) => {
    const shape = shapes[cursor.tree.kind];
    if (shape === undefined) {
      reportWrongKind(cursor, report, kinds.map((kind) => KIND_NAMES[kind]).join(' or '));
    }
    return shape?.(cursor, report);
  };
  const held = kinds.flatMap((kind) => shapes[kind] ?? []);
  return withStructure(chosen, { held, by: 'kind' });
}

export type Parsed<S> = { readonly [K in keyof S]?: Output<S[K]> };

/**
 * A mapping with fixed keys. `x-` keys are always allowed, and a null value counts as absent. Reports the `notes` of
 * the keys that are present.
 */
export function settings<S extends Readonly<Record<string, Shape<unknown>>>>(
  shapes: S,
  notes: Notes = {},
): Shape<Parsed<S>> {
  const validKeys = Object.keys(shapes);
  const shape: Shape<Parsed<S>> = (cursor, report) => {
    const { tree, path } = cursor;
    if (isNull(tree)) {
      return {};
    }
    if (tree.kind !== 'map') {
      reportWrongKind(cursor, report, 'a mapping');
      return undefined;
    }
    const found: [string, unknown][] = [];
    const unknown: string[] = [];
    for (const [key, { value }] of tree.entries) {
      const inner = Object.hasOwn(shapes, key) ? shapes[key] : undefined;
      if (inner === undefined) {
        unknown.push(...(key.startsWith('x-') ? [] : [key]));
      } else if (!isNull(value)) {
        const parsed = inner({ tree: value, path: [...path, key] }, report);
        found.push([key, parsed]);
        reportNote(notes, { path: [...path, key], isOff: parsed === false }, report);
      }
    }
    for (const key of unknown.slice(0, DIAGNOSTICS_MAX)) {
      report({ severity: 'error', path: [...path, key], atKey: true, message: unknownKey(key, validKeys) });
    }
    return Object.fromEntries(found.filter(([, value]) => value !== undefined)) as Parsed<S>;
  };
  return withStructure(shape, { keys: shapes, notes });
}

/** Like {@link settings}, for an `x-` field. Compose allows any content there, so other content only gets a warning. */
export function extensionSettings<S extends Readonly<Record<string, Shape<unknown>>>>(
  shapes: S,
): Shape<Parsed<S>> {
  const shape = settings(shapes);
  const message = `ignored, except through a YAML alias; Skep reads only these keys here: ${Object.keys(shapes).join(', ')}`;
  return withStructure(
    (cursor, report) =>
      shape(cursor, (finding) => {
        const isSetting = Object.hasOwn(shapes, finding.path[cursor.path.length] ?? '');
        report(isSetting ? finding : { ...finding, severity: 'warning', message });
      }),
    shape.inside,
  );
}

function reportNote(
  notes: Notes,
  { path, isOff }: { readonly path: DocumentPath; readonly isOff: boolean },
  report: Report,
): void {
  const key = String(path.at(-1));
  const note = Object.hasOwn(notes, key) ? notes[key] : undefined;
  if (note === undefined || note.effect === 'quiet' || note.isValueDependent === true || isOff) {
    return;
  }
  const message = `${key}: ${note.message}`;
  report(
    note.effect === 'refused'
      ? { severity: 'error', path, atKey: true, message }
      : { ...noEffect(path, message), atKey: true },
  );
}

/** Zero-width characters, which are common in text copied from web pages. */
const ZERO_WIDTH = /[\u200B-\u200F\u2060\uFEFF]/;

function unknownKey(key: string, validKeys: readonly string[]): string {
  if (ZERO_WIDTH.test(key)) {
    return 'this key contains an invisible character, probably copied from a web page; retype it';
  }
  return `unknown key ${key}; ${didYouMean(closest(key, validKeys)) ?? 'custom keys must start with x-'}`;
}
