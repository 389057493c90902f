import { childOf, isNull, withEntries, type ScalarTree, type Tree } from '../tree/tree.ts';

export interface ExtendsTarget {
  /** Another Compose file. If absent, the base is in the same file. */
  readonly file?: string;
  readonly from: string;
}

export const scalarOf = (tree: Tree | undefined): ScalarTree | undefined =>
  tree?.kind === 'scalar' && !isNull(tree) ? tree : undefined;

/** Parses `extends: name` or `extends: {file, service}`. */
export function parseExtends(directive: Tree): ExtendsTarget {
  const from = scalarOf(directive.kind === 'scalar' ? directive : childOf(directive, 'service'))?.text ?? '';
  const file = scalarOf(childOf(directive, 'file'))?.text;
  return file === undefined ? { from } : { from, file };
}

/**
 * Reduces the documents of a file to what `extends` needs for one service: that service, its bases in the file, and
 * `include`. Many services can extend services of one large file, and each pays only for its own part.
 */
export function onlyService(documents: readonly Tree[], name: string): Tree[] {
  // A set iterates over what is added to it.
  const needed = new Set([name]);
  for (const each of needed) {
    for (const document of documents) {
      const directive = childOf(childOf(childOf(document, 'services'), each), 'extends');
      const target = directive && parseExtends(directive);
      if (target !== undefined && target.file === undefined) {
        needed.add(target.from);
      }
    }
  }
  return documents.map((document) => {
    const root = withKeys(document, ['include', 'services']);
    const services = childOf(root, 'services');
    return root.kind === 'map' && services !== undefined
      ? withEntries(root, [['services', withKeys(services, [...needed])]])
      : root;
  });
}

function withKeys(tree: Tree, keys: readonly string[]): Tree {
  if (tree.kind !== 'map') {
    return tree;
  }
  const entries = keys.flatMap((key) => {
    const entry = tree.entries.get(key);
    return entry === undefined ? [] : [[key, entry] as const];
  });
  return { ...tree, entries: new Map(entries) };
}
