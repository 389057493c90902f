import { isAlias, isMap, isNode, isScalar, isSeq, parseAllDocuments, type Node, type Pair } from 'yaml';

type YamlPath = readonly (string | number)[];

export interface CursorContext {
  /** The path of the value, or of the mapping that contains the key. */
  readonly path: YamlPath;
  readonly kind: 'key' | 'value';
  /** The other keys of the mapping. */
  readonly siblings: readonly string[];
  /** A key without siblings can also become a scalar. */
  readonly isAlone: boolean;
  /** The range that a completion replaces. */
  readonly from: number;
  readonly to: number;
  readonly typed: string;
  /** A colon already follows the key. */
  readonly hasColon: boolean;
  readonly isFlow: boolean;
}

/** A private-use character that replaces the word at the cursor during parsing. */
const MARK = '\uE000';

function documentsOf(text: string): readonly Node[] {
  const parsed = parseAllDocuments(text, { uniqueKeys: false, prettyErrors: false, logLevel: 'silent' });
  return Array.isArray(parsed) ? parsed.flatMap(({ contents }) => (isNode(contents) ? [contents] : [])) : [];
}

const textOf = (node: unknown): string | undefined => (isScalar(node) ? (node.source ?? '') : undefined);

interface Visit {
  readonly node: Node;
  readonly path: YamlPath;
}

interface MarkerMatch {
  readonly path: YamlPath;
  readonly kind: CursorContext['kind'];
  readonly siblings: readonly string[];
  readonly isFlow: boolean;
  /** The nodes from the document root down to the cursor. */
  readonly ancestry: readonly Visit[];
}

function findMark(node: unknown, path: YamlPath, above: readonly Visit[]): MarkerMatch | undefined {
  if (!isNode(node)) {
    return undefined;
  }
  const ancestry = [...above, { node, path }];
  if (isScalar(node)) {
    const isFlow = above.some(({ node: outer }) => (isMap(outer) || isSeq(outer)) && outer.flow === true);
    return textOf(node) === MARK ? { path, kind: 'value', siblings: [], isFlow, ancestry } : undefined;
  }
  if (isSeq(node)) {
    return firstOf(node.items, (item, index) => findMark(item, [...path, index], ancestry));
  }
  if (!isMap(node)) {
    return undefined;
  }
  const keys = node.items.map(({ key }) => textOf(key) ?? '');
  if (keys.includes(MARK)) {
    const siblings = keys.filter((key) => key !== MARK);
    return { path, kind: 'key', siblings, isFlow: node.flow === true, ancestry };
  }
  return firstOf(node.items, ({ value }, index) => findMark(value, [...path, keys[index] ?? ''], ancestry));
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

/** Returns the path where an anchor is used. For `<<: *name`, this is the enclosing mapping. */
function aliasPath(node: unknown, anchor: string, path: YamlPath): YamlPath | undefined {
  if (isAlias(node)) {
    return node.source === anchor ? path : undefined;
  }
  if (isSeq(node)) {
    return firstOf(node.items, (item, index) => aliasPath(item, anchor, [...path, index]));
  }
  return isMap(node)
    ? firstOf(node.items, ({ key, value }) => {
        const name = textOf(key) ?? '';
        const isMerged = name === '<<';
        const found = aliasPath(value, anchor, isMerged ? path : [...path, name]);
        return isMerged && found !== undefined ? path : found;
      })
    : undefined;
}

/** Resolves a path in an `x-` extension field to the path where its anchor is used. */
function resolvedPath({ path, ancestry }: MarkerMatch, root: Node): YamlPath {
  if (typeof path[0] !== 'string' || !path[0].startsWith('x-')) {
    return path;
  }
  const used = firstOf(ancestry.toReversed(), ({ node, path: here }) => {
    const anchor = isMap(node) || isSeq(node) || isScalar(node) ? node.anchor : undefined;
    const usedAt = anchor === undefined ? undefined : aliasPath(root, anchor, []);
    return usedAt === undefined ? undefined : [...usedAt, ...path.slice(here.length)];
  });
  return used ?? path;
}

/**
 * Returns the context at `offset`. Text being typed is rarely valid, so this replaces the current word with a marker
 * and finds the marker in the parsed document. Returns `undefined` in comments and inside longer scalars.
 */
export function cursorContextAt(text: string, offset: number): CursorContext | undefined {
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
    const { kind, siblings, isFlow } = found;
    const isAlone = kind === 'key' && siblings.length === 0 && !hasColon;
    return {
      path: resolvedPath(found, root),
      kind,
      siblings,
      isFlow,
      isAlone,
      from,
      to,
      typed: before,
      hasColon,
    };
  });
}

export interface KeyRange {
  readonly path: YamlPath;
  readonly from: number;
  readonly to: number;
}

function keysUnder(node: unknown, path: YamlPath): readonly KeyRange[] {
  if (isSeq(node)) {
    return node.items.flatMap((item, index) => keysUnder(item, [...path, index]));
  }
  return isMap(node) ? node.items.flatMap((pair) => keysOfPair(pair, path)) : [];
}

function keysOfPair({ key, value }: Pair, path: YamlPath): readonly KeyRange[] {
  const name = textOf(key);
  const range = isScalar(key) ? key.range : undefined;
  if (name === undefined || !range) {
    return [];
  }
  const here = [...path, name];
  return [{ path: here, from: range[0], to: range[1] }, ...keysUnder(value, here)];
}

/** Returns all keys in document order. */
export function keysIn(text: string): readonly KeyRange[] {
  return documentsOf(text).flatMap((root) => keysUnder(root, []));
}

export function keyRangeAt(text: string, offset: number): KeyRange | undefined {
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

/** Returns the objects that a compose file declares, in document order. */
export function outlineOf(text: string): readonly OutlineItem[] {
  return keysIn(text).flatMap(({ path: [section, name], path, from }) =>
    path.length === 2 && SECTIONS.has(section)
      ? [{ section: section as Section, name: String(name), from }]
      : [],
  );
}
