import { isAlias, isMap, isNode, isScalar, isSeq, parseAllDocuments, type Node, type Pair } from 'yaml';

type YamlPath = readonly (string | number)[];

/** Where in a document someone is typing. */
export interface Spot {
  /** To the mapping of the key that is typed, or to the value. */
  readonly path: YamlPath;
  readonly kind: 'key' | 'value';
  /** The keys that stand beside it already. */
  readonly beside: readonly string[];
  /** A key with nothing beside it may become a single value as well. */
  readonly isAlone: boolean;
  /** What a chosen text replaces. */
  readonly from: number;
  readonly to: number;
  readonly typed: string;
  /** The colon after the key is there. */
  readonly hasColon: boolean;
  readonly isFlow: boolean;
}

/** Stands for what is typed while the text around it is read; no text of people has it. */
const MARK = '\uE000';

function documentsOf(text: string): readonly Node[] {
  const parsed = parseAllDocuments(text, { uniqueKeys: false, prettyErrors: false, logLevel: 'silent' });
  return Array.isArray(parsed) ? parsed.flatMap(({ contents }) => (isNode(contents) ? [contents] : [])) : [];
}

const textOf = (node: unknown): string | undefined => (isScalar(node) ? (node.source ?? '') : undefined);

/** A node on the way to a place, and the steps to it. */
interface Visit {
  readonly node: Node;
  readonly path: YamlPath;
}

interface Found {
  readonly path: YamlPath;
  readonly kind: Spot['kind'];
  readonly beside: readonly string[];
  readonly isFlow: boolean;
  /** From the document down. */
  readonly way: readonly Visit[];
}

function findMark(node: unknown, path: YamlPath, above: readonly Visit[]): Found | undefined {
  if (!isNode(node)) {
    return undefined;
  }
  const way = [...above, { node, path }];
  if (isScalar(node)) {
    const isFlow = above.some(({ node: outer }) => (isMap(outer) || isSeq(outer)) && outer.flow === true);
    return textOf(node) === MARK ? { path, kind: 'value', beside: [], isFlow, way } : undefined;
  }
  if (isSeq(node)) {
    return firstOf(node.items, (item, index) => findMark(item, [...path, index], way));
  }
  if (!isMap(node)) {
    return undefined;
  }
  const keys = node.items.map(({ key }) => textOf(key) ?? '');
  if (keys.includes(MARK)) {
    const beside = keys.filter((key) => key !== MARK);
    return { path, kind: 'key', beside, isFlow: node.flow === true, way };
  }
  return firstOf(node.items, ({ value }, index) => findMark(value, [...path, keys[index] ?? ''], way));
}

function firstOf<T, R>(items: readonly T[], find: (item: T, index: number) => R | undefined): R | undefined {
  for (const [index, item] of items.entries()) {
    const found = find(item, index);
    if (found !== undefined) {
      return found;
    }
  }
  return undefined;
}

/** Where the text with this anchor is used: `<<: *name` means the mapping that it stands in. */
function placeOf(node: unknown, anchor: string, path: YamlPath): YamlPath | undefined {
  if (isAlias(node)) {
    return node.source === anchor ? path : undefined;
  }
  if (isSeq(node)) {
    return firstOf(node.items, (item, index) => placeOf(item, anchor, [...path, index]));
  }
  return isMap(node)
    ? firstOf(node.items, ({ key, value }) => {
        const name = textOf(key) ?? '';
        const isMerged = name === '<<';
        const found = placeOf(value, anchor, isMerged ? path : [...path, name]);
        return isMerged && found !== undefined ? path : found;
      })
    : undefined;
}

/** Below `x-...` a text means what it means where its anchor is used. */
function meaningOf({ path, way }: Found, root: Node): YamlPath {
  if (typeof path[0] !== 'string' || !path[0].startsWith('x-')) {
    return path;
  }
  const used = firstOf(way.toReversed(), ({ node, path: here }) => {
    const anchor = isMap(node) || isSeq(node) || isScalar(node) ? node.anchor : undefined;
    const place = anchor === undefined ? undefined : placeOf(root, anchor, []);
    return place === undefined ? undefined : [...place, ...path.slice(here.length)];
  });
  return used ?? path;
}

/**
 * Where `offset` is in a text that is being typed, and so is hardly ever whole: what stands there is taken for a moment
 * as a key or value, and found again in what the parser makes of that. Undefined in comments and within longer texts.
 */
export function spotAt(text: string, offset: number): Spot | undefined {
  const line = text.slice(text.lastIndexOf('\n', offset - 1) + 1, offset);
  const key = /^\s*(?:[-?]\s+)*([\w.-]*)$/.exec(line);
  const before = key?.[1] ?? /[^\s,[\]{}"'#]*$/.exec(line)?.[0] ?? '';
  const after = (key === null ? /^[^\s,[\]{}"'#]*/ : /^[\w.-]*/).exec(text.slice(offset))?.[0] ?? '';
  const from = offset - before.length;
  const to = offset + after.length;
  const hasColon = /^[ \t]*:(?:\s|$)/.test(text.slice(to));
  const colon = key === null || hasColon ? '' : ':';
  const documents = documentsOf(text.slice(0, from) + MARK + colon + text.slice(to));
  return firstOf(documents, (root) => {
    const found = findMark(root, [], []);
    if (found === undefined) {
      return undefined;
    }
    const { kind, beside, isFlow } = found;
    const isAlone = kind === 'key' && beside.length === 0 && !hasColon;
    return { path: meaningOf(found, root), kind, beside, isFlow, isAlone, from, to, typed: before, hasColon };
  });
}

/** A key of the text, with the way to it. */
export interface KeySpot {
  readonly path: YamlPath;
  readonly from: number;
  readonly to: number;
}

function keysUnder(node: unknown, path: YamlPath): readonly KeySpot[] {
  if (isSeq(node)) {
    return node.items.flatMap((item, index) => keysUnder(item, [...path, index]));
  }
  return isMap(node) ? node.items.flatMap((pair) => keysOfPair(pair, path)) : [];
}

function keysOfPair({ key, value }: Pair, path: YamlPath): readonly KeySpot[] {
  const name = textOf(key);
  const range = isScalar(key) ? key.range : undefined;
  if (name === undefined || !range) {
    return [];
  }
  const here = [...path, name];
  return [{ path: here, from: range[0], to: range[1] }, ...keysUnder(value, here)];
}

/** All keys of a text, in its order. */
export function keysIn(text: string): readonly KeySpot[] {
  return documentsOf(text).flatMap((root) => keysUnder(root, []));
}

/** The key that `offset` is on. */
export function keySpotAt(text: string, offset: number): KeySpot | undefined {
  return keysIn(text).find(({ from, to }) => from <= offset && offset <= to);
}

export type Section = 'services' | 'networks' | 'volumes' | 'secrets' | 'configs';
const SECTIONS: ReadonlySet<unknown> = new Set<Section>([
  'services',
  'networks',
  'volumes',
  'secrets',
  'configs',
]);

export interface OutlineItem {
  readonly section: Section;
  readonly name: string;
  readonly from: number;
}

/** What a compose file declares, in its order. */
export function outlineOf(text: string): readonly OutlineItem[] {
  return keysIn(text).flatMap(({ path: [section, name], path, from }) =>
    path.length === 2 && SECTIONS.has(section)
      ? [{ section: section as Section, name: String(name), from }]
      : [],
  );
}
