import { completionsAt, type KeyView } from '@skep/compose/keys';
import { isDeepEqual } from '@skep/kernel/deep-equal';

import type { LiveNames } from './live-names.ts';
import { keysIn, outlineOf, spotAt, type Section, type Spot } from './yaml-spot.ts';

export interface Proposal {
  readonly label: string;
  readonly insert: string;
  readonly kind: 'key' | 'value' | 'name';
  /** Of a key: where its help stands. */
  readonly name?: string;
  readonly isRequired?: boolean;
  /** A thing of the cluster that the file has to declare too. */
  readonly declares?: { readonly section: Section; readonly name: string };
}

export interface Proposals {
  readonly from: number;
  readonly to: number;
  readonly items: readonly Proposal[];
}

/** What may be written at a place of a compose file, the most wanted first; undefined where any text may stand. */
export function proposalsAt(text: string, offset: number, live: LiveNames): Proposals | undefined {
  const spot = spotAt(text, offset);
  if (spot === undefined) {
    return undefined;
  }
  const view = completionsAt(spot.path);
  const keys = spot.kind === 'key' ? view.keys : [];
  const isValue = spot.kind === 'value' || spot.isAlone;
  const items = [
    ...namesAt(spot, text, live),
    ...(isValue ? view.words.map((word) => ({ label: word, insert: word, kind: 'value' }) as const) : []),
    ...keys
      .filter(({ key, effect }) => !spot.beside.includes(key) && effect !== 'refused')
      .toSorted((a, b) => rankOf(a) - rankOf(b) || (a.key < b.key ? -1 : 1))
      .map((view) => toProposal(view, spot, indentAt(text, spot.from))),
  ];
  const isWhole = items.some(({ label }) => label === spot.typed) && isValue;
  return items.length === 0 || isWhole ? undefined : { from: spot.from, to: spot.to, items };
}

/** Required keys first; those that a cluster makes nothing of last. */
function rankOf({ isRequired, effect }: KeyView): number {
  return isRequired ? 0 : effect === 'changed' ? 2 : 1;
}

/** Blanks before the key, those of dashes included. */
function indentAt(text: string, from: number): string {
  return ' '.repeat(from - (text.lastIndexOf('\n', from - 1) + 1));
}

function toProposal({ key, name, holds, isRequired }: KeyView, spot: Spot, indent: string): Proposal {
  const below = { value: ' ', map: `\n${indent}  `, list: `\n${indent}  - ` }[spot.isFlow ? 'value' : holds];
  return { label: key, insert: spot.hasColon ? key : `${key}:${below}`, kind: 'key', name, isRequired };
}

const PAYLOADS = ['secrets', 'configs'] as const;

function namesAt(spot: Spot, text: string, live: LiveNames): readonly Proposal[] {
  const [section, , key, ...rest] = spot.path;
  if (section !== 'services' || key === undefined) {
    return [];
  }
  const isSource = rest.at(-1) === 'source' && spot.kind === 'value';
  const isItem = rest.length === 1 && typeof rest[0] === 'number' && (spot.kind === 'value' || spot.isAlone);
  const isName = rest.length === 0 && spot.kind === 'key';
  const declared = (wanted: Section) =>
    outlineOf(text)
      .filter((item) => item.section === wanted && !spot.beside.includes(item.name))
      .map(({ name }) => name);
  if (key === 'image' && spot.kind === 'value') {
    return live.images.map(asName);
  }
  if (key === 'depends_on' && (isItem || isName)) {
    const own = spot.path[1];
    return declared('services')
      .filter((name) => name !== own)
      .map((name) => (isName ? asMember(name, spot) : asName(name)));
  }
  if (key === 'networks' && (isItem || isName)) {
    const mine = declared('networks');
    const make = (name: string) => (isName ? asMember(name, spot) : asName(name));
    return [
      ...mine.map(make),
      ...foreign('networks', live.networks, mine).map((one) => ({ ...make(one.label), ...one })),
    ];
  }
  if (key === 'volumes' && (isItem || isSource)) {
    return declared('volumes').map((name) => ({ ...asName(name), insert: isSource ? name : `${name}:/` }));
  }
  const payload = PAYLOADS.find((one) => one === key);
  if (payload !== undefined && (isItem || isSource)) {
    const mine = declared(payload);
    return [...mine.map(asName), ...foreign(payload, live[payload], mine)];
  }
  return isConstraint(spot) ? live.constraints.map(asName) : [];
}

function isConstraint({ path }: Spot): boolean {
  return path.length === 6 && path.slice(2, 5).join('.') === 'deploy.placement.constraints';
}

const asName = (name: string): Proposal => ({ label: name, insert: name, kind: 'name' });

/** A name as the key of a mapping. */
const asMember = (name: string, { hasColon }: Spot): Proposal => ({
  ...asName(name),
  insert: hasColon ? name : `${name}:`,
});

/** Things that the cluster has and the file does not speak of yet. */
function foreign(
  section: Section,
  names: readonly string[],
  declared: readonly string[],
): readonly Proposal[] {
  return names
    .filter((name) => !declared.includes(name))
    .map((name) => ({ ...asName(name), declares: { section, name } }));
}

export interface Insertion {
  readonly at: number;
  readonly insert: string;
}

/** What to add so that a file may use what the cluster has; undefined when it is declared, or when only a person can. */
export function declaration(text: string, section: Section, name: string): Insertion | undefined {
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
