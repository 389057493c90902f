import type { Budget } from '@skep/kernel/budget';

import { asMap } from '../tree/merge.ts';
import { entriesOf, textTree, treeAt, withEntries, type Tree } from '../tree/tree.ts';
import { isRemoteContext, pathFrom } from './stack-files.ts';

/**
 * Rewrites the relative paths of a document in `folder` so that they are relative to the stack's directory. Volume
 * names are unchanged.
 */
export function withPathsFrom(folder: string, root: Tree, budget: Budget): Tree {
  if (folder === '' || root.kind !== 'map') {
    return root;
  }
  const rebase = (tree: Tree): Tree => {
    budget.spend(folder.length);
    return tree.kind === 'scalar' && tree.text !== '' ? { ...tree, text: pathFrom(folder, tree.text) } : tree;
  };
  const services = mapValues(treeAt(root, ['services']), (service) =>
    withChanges(service, {
      env_file: (files) =>
        mapItems(files, (file) => (file.kind === 'map' ? withChanges(file, { path: rebase }) : rebase(file))),
      build: (build) => withContextFrom(build, rebase),
      label_file: (files) => mapItems(files, rebase),
      volumes: (volumes) => mapItems(volumes, (volume) => withVolumeFrom(volume, rebase)),
    }),
  );
  const payloads = (['secrets', 'configs'] as const).map((kind): [string, Tree | undefined] => [
    kind,
    mapValues(treeAt(root, [kind]), (payload) => withChanges(payload, { file: rebase })),
  ]);
  return withEntries(
    root,
    [['services', services] as [string, Tree | undefined], ...payloads].filter(
      ([, tree]) => tree !== undefined,
    ),
  );
}

/** The default build context is the directory of the file. */
function withContextFrom(build: Tree, rebase: (tree: Tree) => Tree): Tree {
  const rebaseContext = (context: Tree): Tree =>
    context.kind === 'scalar' && isRemoteContext(context.text) ? context : rebase(context);
  if (build.kind !== 'map') {
    return rebaseContext(build);
  }
  const context = build.entries.get('context')?.value ?? textTree('.', build.place);
  const additional = build.entries.get('additional_contexts')?.value;
  const rebased = additional === undefined ? undefined : mapValues(asMap(additional, 'byKey'), rebaseContext);
  return withEntries(build, [
    ['context', rebaseContext(context)],
    ...(rebased === undefined ? [] : [['additional_contexts', rebased] satisfies [string, Tree]]),
  ]);
}

function withVolumeFrom(volume: Tree, rebase: (tree: Tree) => Tree): Tree {
  // The leading dot distinguishes a path from a volume name.
  const rebasePath = (tree: Tree): Tree => {
    const path = rebase(tree);
    return path.kind === 'scalar' && !/^[/~]/.test(path.text) ? { ...path, text: `./${path.text}` } : path;
  };
  if (volume.kind === 'scalar') {
    const [source = '', ...rest] = volume.text.split(':');
    const path = source.startsWith('.') ? rebasePath({ ...volume, text: source }) : undefined;
    return path?.kind === 'scalar' ? { ...path, text: [path.text, ...rest].join(':') } : volume;
  }
  const source = treeAt(volume, ['source']);
  const type = treeAt(volume, ['type']);
  const isBind = type?.kind === 'scalar' && type.text === 'bind';
  return source?.kind === 'scalar' && (isBind || source.text.startsWith('.'))
    ? withChanges(volume, { source: rebasePath })
    : volume;
}

function mapItems(tree: Tree, change: (item: Tree) => Tree): Tree {
  return tree.kind === 'list' ? { ...tree, items: tree.items.map(change) } : change(tree);
}

function mapValues(tree: Tree | undefined, change: (value: Tree) => Tree): Tree | undefined {
  return tree?.kind === 'map'
    ? withEntries(
        tree,
        entriesOf(tree).map(([key, { value }]) => [key, change(value)]),
      )
    : tree;
}

function withChanges(tree: Tree, changes: Readonly<Record<string, (value: Tree) => Tree>>): Tree {
  if (tree.kind !== 'map') {
    return tree;
  }
  const changed = Object.entries(changes).flatMap(([key, change]): [string, Tree][] => {
    const value = tree.entries.get(key)?.value;
    return value === undefined ? [] : [[key, change(value)]];
  });
  return withEntries(tree, changed);
}
