import type { DocumentPath, SourceLocation } from '../diagnostics/diagnostics.ts';
import { VALUE_SIZE } from '../text/limits.ts';
import { settingNodeAt } from './setting-nodes.ts';

/**
 * A document as plain data with source locations, so that diagnostics keep their position after files are merged.
 * Aliases share one object, so a traversal must memoize its results.
 */
export type Tree = ScalarTree | ListTree | MapTree;

/** The merge tag of a node: `!reset` or `!override`. */
export type MergeMark = 'reset' | 'override';

interface BaseNode {
  readonly place: SourceLocation;
  readonly mark?: MergeMark;
}

export interface ScalarTree extends BaseNode {
  readonly kind: 'scalar';
  /** The text as written: `1.10`, `0440`, `yes`. Empty for null. */
  readonly text: string;
  /** The value as YAML resolves it. */
  readonly value: string | number | boolean | null;
  /** The text before interpolation. */
  readonly written?: string;
}

export interface ListTree extends BaseNode {
  readonly kind: 'list';
  readonly items: readonly Tree[];
}

export interface Entry {
  readonly keyPlace: SourceLocation;
  readonly value: Tree;
}

export interface MapTree extends BaseNode {
  readonly kind: 'map';
  readonly entries: ReadonlyMap<string, Entry>;
}

export function textTree(text: string, location: SourceLocation): ScalarTree {
  return { kind: 'scalar', text, value: text, place: location };
}

export function nullTree(location: SourceLocation): ScalarTree {
  return { kind: 'scalar', text: '', value: null, place: location };
}

export function mapTree(entries: ReadonlyMap<string, Entry>, location: SourceLocation): MapTree {
  return { kind: 'map', entries, place: location };
}

export const isNull = (tree: Tree | undefined): boolean => tree?.kind === 'scalar' && tree.value === null;

/** Whether a key is an extension field. Its content has an effect only through aliases. Skep reads a part of `x-skep`. */
export function isExtension(path: DocumentPath, key: string): boolean {
  if (path[0] === 'x-skep') {
    return path.length === 1 && key !== 'failure_action' && key !== 'data_directories';
  }
  if (path.length === 3 && path[2] === 'x-skep') {
    return settingNodeAt([...path, key]) === undefined;
  }
  return (
    key.startsWith('x-') &&
    key !== 'x-skep' &&
    (path.length === 0 || (path.length === 2 && path[0] === 'services'))
  );
}

export function childOf(tree: Tree | undefined, step: string | number): Tree | undefined {
  if (tree?.kind === 'map') {
    return tree.entries.get(String(step))?.value;
  }
  return tree?.kind === 'list' && typeof step === 'number' ? tree.items[step] : undefined;
}

export function treeAt(root: Tree | undefined, path: DocumentPath): Tree | undefined {
  return path.reduce<Tree | undefined>(childOf, root);
}

/** Returns the entries of a mapping; empty for any other node. */
export function entriesOf(tree: Tree | undefined): readonly (readonly [string, Entry])[] {
  return tree?.kind === 'map' ? [...tree.entries] : [];
}

const sizes = new WeakMap<Tree, number>();

/** Returns what a tree costs of a budget. An aliased node counts each time that it occurs. */
export function sizeOf(tree: Tree): number {
  if (tree.kind === 'scalar') {
    return VALUE_SIZE + tree.text.length;
  }
  const size =
    sizes.get(tree) ??
    (tree.kind === 'list'
      ? tree.items.reduce((sum, item) => sum + sizeOf(item), VALUE_SIZE)
      : entriesOf(tree).reduce((sum, [key, { value }]) => sum + key.length + sizeOf(value), VALUE_SIZE));
  sizes.set(tree, size);
  return size;
}

/** Serializes a tree without its locations, for comparison. */
export function fingerprintOf(tree: Tree): string {
  if (tree.kind === 'scalar') {
    return JSON.stringify(tree.text);
  }
  return tree.kind === 'list'
    ? `[${tree.items.map(fingerprintOf).join()}]`
    : `{${[...tree.entries].map(([key, { value }]) => `${JSON.stringify(key)}:${fingerprintOf(value)}`).join()}}`;
}

/** Returns a copy with the given entries replaced. An undefined value removes the entry. */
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

/** Returns the location of a path, or of its deepest existing ancestor. */
export function locationAt(root: Tree, path: DocumentPath, atKey = false): SourceLocation {
  let tree = root;
  let location = root.place;
  for (const [depth, step] of path.entries()) {
    const entry = tree.kind === 'map' ? tree.entries.get(String(step)) : undefined;
    const next = entry?.value ?? childOf(tree, step);
    if (next === undefined) {
      break;
    }
    const usesKey = (atKey && depth === path.length - 1) || isNull(next);
    location = usesKey ? (entry?.keyPlace ?? next.place) : next.place;
    tree = next;
  }
  return location;
}
