import type { DocumentPath, SourceLocation } from '../diagnostics.ts';

/**
 * A document as plain data that knows where each piece stands, so that remarks have a place after files were put
 * together. Shared pieces (aliases) are one object: work on a tree has to remember what it has done.
 */
export type Tree = ScalarTree | ListTree | MapTree;

/** How a piece takes part when files are put together. */
export type MergeMark = 'reset' | 'override';

interface Piece {
  readonly place: SourceLocation;
  readonly mark?: MergeMark;
}

export interface ScalarTree extends Piece {
  readonly kind: 'scalar';
  /** The text as written: `1.10`, `0440`, `yes`. Empty for null. */
  readonly text: string;
  /** What YAML makes of it. */
  readonly value: string | number | boolean | null;
  /** The text before its variables were filled in. */
  readonly written?: string;
}

export interface ListTree extends Piece {
  readonly kind: 'list';
  readonly items: readonly Tree[];
}

export interface Entry {
  readonly keyPlace: SourceLocation;
  readonly value: Tree;
}

export interface MapTree extends Piece {
  readonly kind: 'map';
  readonly entries: ReadonlyMap<string, Entry>;
}

export function textTree(text: string, place: SourceLocation): ScalarTree {
  return { kind: 'scalar', text, value: text, place };
}

export function nullTree(place: SourceLocation): ScalarTree {
  return { kind: 'scalar', text: '', value: null, place };
}

export function mapTree(entries: ReadonlyMap<string, Entry>, place: SourceLocation): MapTree {
  return { kind: 'map', entries, place };
}

export const isNull = (tree: Tree | undefined): boolean => tree?.kind === 'scalar' && tree.value === null;

/** Extension fields have no meaning themselves; aliases lead to what stands in them. */
export function isExtension(path: DocumentPath, key: string): boolean {
  return key.startsWith('x-') && (path.length === 0 || (path.length === 2 && path[0] === 'services'));
}

export function childOf(tree: Tree | undefined, step: string | number): Tree | undefined {
  if (tree?.kind === 'map') {
    return tree.entries.get(String(step))?.value;
  }
  return tree?.kind === 'list' && typeof step === 'number' ? tree.items[step] : undefined;
}

/** The value at a path; undefined where there is none. */
export function treeAt(root: Tree | undefined, path: DocumentPath): Tree | undefined {
  return path.reduce<Tree | undefined>(childOf, root);
}

/** The entries of a mapping; none for everything else. */
export function entriesOf(tree: Tree | undefined): readonly (readonly [string, Entry])[] {
  return tree?.kind === 'map' ? [...tree.entries] : [];
}

/** The same text for pieces that say the same. */
export function meaningOf(tree: Tree): string {
  if (tree.kind === 'scalar') {
    return JSON.stringify(tree.text);
  }
  return tree.kind === 'list'
    ? `[${tree.items.map(meaningOf).join()}]`
    : `{${[...tree.entries].map(([key, { value }]) => `${JSON.stringify(key)}:${meaningOf(value)}`).join()}}`;
}

/** A copy with other entries; undefined removes one. */
export function withEntries(tree: MapTree, changes: Iterable<readonly [string, Tree | undefined]>): MapTree {
  const entries = new Map(tree.entries);
  for (const [key, value] of changes) {
    if (value === undefined) {
      entries.delete(key);
    } else {
      entries.set(key, { keyPlace: entries.get(key)?.keyPlace ?? value.place, value });
    }
  }
  return { ...tree, entries };
}

/** Where a path leads, or the last piece on the way to it. */
export function placeAt(root: Tree, path: DocumentPath, atKey = false): SourceLocation {
  let tree = root;
  let place = root.place;
  for (const [depth, step] of path.entries()) {
    const entry = tree.kind === 'map' ? tree.entries.get(String(step)) : undefined;
    const next = entry?.value ?? childOf(tree, step);
    if (next === undefined) {
      break;
    }
    const isKeyWanted = (atKey && depth === path.length - 1) || isNull(next);
    place = isKeyWanted ? (entry?.keyPlace ?? next.place) : next.place;
    tree = next;
  }
  return place;
}
