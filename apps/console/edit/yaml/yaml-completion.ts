import { completionsAt, type KeyView } from '@skep/compose/keys';
import { isDeepEqual } from '@skep/kernel/deep-equal';

import type { LiveNames } from './live-names.ts';
import { keysIn, outlineOf, cursorContextAt, type Section, type CursorContext } from './yaml-cursor.ts';

export interface Suggestion {
  readonly label: string;
  readonly insert: string;
  readonly kind: 'key' | 'value' | 'name';
  /** For a key, its name in the help texts. */
  readonly name?: string;
  readonly isRequired?: boolean;
  /** A cluster object that the file must also declare as external. */
  readonly declares?: { readonly section: Section; readonly name: string };
}

export interface Suggestions {
  readonly from: number;
  readonly to: number;
  readonly items: readonly Suggestion[];
}

/** Returns the completions at an offset in a compose file, best first, or `undefined` if there are none. */
export function suggestionsAt(text: string, offset: number, live: LiveNames): Suggestions | undefined {
  const cursor = cursorContextAt(text, offset);
  if (cursor === undefined) {
    return undefined;
  }
  const view = completionsAt(cursor.path);
  const keys = cursor.kind === 'key' ? view.keys : [];
  const isValue = cursor.kind === 'value' || cursor.isAlone;
  const items = [
    ...namesAt(cursor, text, live),
    ...(isValue ? view.words.map((word) => ({ label: word, insert: word, kind: 'value' }) as const) : []),
    ...keys
      .filter(({ key, effect }) => !cursor.siblings.includes(key) && effect !== 'refused')
      .toSorted((a, b) => rankOf(a) - rankOf(b) || (a.key < b.key ? -1 : 1))
      .map((view) => toSuggestion(view, cursor, indentAt(text, cursor.from))),
  ];
  const isComplete = items.some(({ label }) => label === cursor.typed) && isValue;
  return items.length === 0 || isComplete ? undefined : { from: cursor.from, to: cursor.to, items };
}

/** Ranks required keys first, and keys that behave differently in a cluster last. */
function rankOf({ isRequired, effect }: KeyView): number {
  return isRequired ? 0 : effect === 'changed' ? 2 : 1;
}

/** Returns the indentation up to the key. List dashes count as spaces. */
function indentAt(text: string, from: number): string {
  return ' '.repeat(from - (text.lastIndexOf('\n', from - 1) + 1));
}

function toSuggestion(
  { key, name, holds, isRequired }: KeyView,
  cursor: CursorContext,
  indent: string,
): Suggestion {
  const below = { value: ' ', map: `\n${indent}  `, list: `\n${indent}  - ` }[
    cursor.isFlow ? 'value' : holds
  ];
  return { label: key, insert: cursor.hasColon ? key : `${key}:${below}`, kind: 'key', name, isRequired };
}

const PAYLOADS = ['secrets', 'configs'] as const;

function namesAt(cursor: CursorContext, text: string, live: LiveNames): readonly Suggestion[] {
  const [section, , key, ...rest] = cursor.path;
  if (section !== 'services' || key === undefined) {
    return [];
  }
  const isSource = rest.at(-1) === 'source' && cursor.kind === 'value';
  const isItem =
    rest.length === 1 && typeof rest[0] === 'number' && (cursor.kind === 'value' || cursor.isAlone);
  const isName = rest.length === 0 && cursor.kind === 'key';
  const declared = (target: Section) =>
    outlineOf(text)
      .filter((item) => item.section === target && !cursor.siblings.includes(item.name))
      .map(({ name }) => name);
  if (key === 'image' && cursor.kind === 'value') {
    return live.images.map(asName);
  }
  if (key === 'depends_on' && (isItem || isName)) {
    const currentService = cursor.path[1];
    return declared('services')
      .filter((name) => name !== currentService)
      .map((name) => (isName ? asMember(name, cursor) : asName(name)));
  }
  if (key === 'networks' && (isItem || isName)) {
    const local = declared('networks');
    const suggest = (name: string) => (isName ? asMember(name, cursor) : asName(name));
    return [
      ...local.map(suggest),
      ...undeclared('networks', live.networks, local).map((one) => ({ ...suggest(one.label), ...one })),
    ];
  }
  if (key === 'volumes' && (isItem || isSource)) {
    return declared('volumes').map((name) => ({ ...asName(name), insert: isSource ? name : `${name}:/` }));
  }
  const payload = PAYLOADS.find((one) => one === key);
  if (payload !== undefined && (isItem || isSource)) {
    const local = declared(payload);
    return [...local.map(asName), ...undeclared(payload, live[payload], local)];
  }
  return isConstraint(cursor) ? live.constraints.map(asName) : [];
}

function isConstraint({ path }: CursorContext): boolean {
  return path.length === 6 && path.slice(2, 5).join('.') === 'deploy.placement.constraints';
}

const asName = (name: string): Suggestion => ({ label: name, insert: name, kind: 'name' });

/** Returns a suggestion that inserts the name as a mapping key. */
const asMember = (name: string, { hasColon }: CursorContext): Suggestion => ({
  ...asName(name),
  insert: hasColon ? name : `${name}:`,
});

/** Suggests the cluster objects that the file does not declare yet. */
function undeclared(
  section: Section,
  names: readonly string[],
  declared: readonly string[],
): readonly Suggestion[] {
  return names
    .filter((name) => !declared.includes(name))
    .map((name) => ({ ...asName(name), declares: { section, name } }));
}

export interface Insertion {
  readonly at: number;
  readonly insert: string;
}

/**
 * Returns the insertion that declares a cluster object as external. Returns `undefined` if it is already declared or
 * the section is written inline.
 */
export function externalDeclaration(text: string, section: Section, name: string): Insertion | undefined {
  const keys = keysIn(text);
  const top = keys.find(({ path }) => path.length === 1 && path[0] === section);
  if (keys.some(({ path }) => isDeepEqual(path, [section, name]))) {
    return undefined;
  }
  if (top === undefined) {
    const start = text === '' || text.endsWith('\n') ? '' : '\n';
    return { at: text.length, insert: `${start}${section}:\n  ${name}:\n    external: true\n` };
  }
  const end = text.indexOf('\n', top.to);
  const rest = text.slice(top.to, end === -1 ? text.length : end);
  if (!/^:\s*(?:#.*)?$/.test(rest)) {
    return undefined;
  }
  const first = keys.find(({ path }) => path.length === 2 && path[0] === section);
  const indent = first === undefined ? '  ' : indentAt(text, first.from);
  const lines = `\n${indent}${name}:\n${indent}  external: true`;
  return { at: end === -1 ? text.length : end - (text[end - 1] === '\r' ? 1 : 0), insert: lines };
}
