import { asMap } from '../tree/merge.ts';
import { entriesOf, textTree, treeAt, withEntries, type Tree } from '../tree/tree.ts';
import { isRemoteContext, pathFrom } from './file-shelf.ts';

/**
 * Rewrites the relative paths of a document in `folder` so that they are relative to the stack's directory. Volume
 * names are unchanged.
 */
export function withPathsFrom(folder: string, root: Tree): Tree {
  if (folder === '' || root.kind !== 'map') {
    return root;
  }
  const moved = (tree: Tree): Tree =>
    tree.kind === 'scalar' && tree.text !== '' ? { ...tree, text: pathFrom(folder, tree.text) } : tree;
  const services = changeEach(treeAt(root, ['services']), (service) =>
    withChanges(service, {
      env_file: (files) =>
        each(files, (file) => (file.kind === 'map' ? withChanges(file, { path: moved }) : moved(file))),
      build: (build) => withContextFrom(build, moved),
      label_file: (files) => each(files, moved),
      volumes: (volumes) => each(volumes, (volume) => withVolumeFrom(volume, moved)),
    }),
  );
  const payloads = (['secrets', 'configs'] as const).map((kind): [string, Tree | undefined] => [
    kind,
    changeEach(treeAt(root, [kind]), (payload) => withChanges(payload, { file: moved })),
  ]);
  return withEntries(
    root,
    [['services', services] as [string, Tree | undefined], ...payloads].filter(
      ([, tree]) => tree !== undefined,
    ),
  );
}

/** The default build context is the directory of the file. */
function withContextFrom(build: Tree, moved: (tree: Tree) => Tree): Tree {
  const movedContext = (context: Tree): Tree =>
    context.kind === 'scalar' && isRemoteContext(context.text) ? context : moved(context);
  if (build.kind !== 'map') {
    return movedContext(build);
  }
  const context = build.entries.get('context')?.value ?? textTree('.', build.place);
  const further = build.entries.get('additional_contexts')?.value;
  const moves = further === undefined ? undefined : changeEach(asMap(further, 'byKey'), movedContext);
  return withEntries(build, [
    ['context', movedContext(context)],
    ...(moves === undefined ? [] : [['additional_contexts', moves] satisfies [string, Tree]]),
  ]);
}

function withVolumeFrom(volume: Tree, moved: (tree: Tree) => Tree): Tree {
  // The leading dot distinguishes a path from a volume name.
  const movedPath = (tree: Tree): Tree => {
    const path = moved(tree);
    return path.kind === 'scalar' && !/^[/~]/.test(path.text) ? { ...path, text: `./${path.text}` } : path;
  };
  if (volume.kind === 'scalar') {
    const [source = '', ...rest] = volume.text.split(':');
    const path = source.startsWith('.') ? movedPath({ ...volume, text: source }) : undefined;
    return path?.kind === 'scalar' ? { ...path, text: [path.text, ...rest].join(':') } : volume;
  }
  const source = treeAt(volume, ['source']);
  const type = treeAt(volume, ['type']);
  const isBind = type?.kind === 'scalar' && type.text === 'bind';
  return source?.kind === 'scalar' && (isBind || source.text.startsWith('.'))
    ? withChanges(volume, { source: movedPath })
    : volume;
}

function each(tree: Tree, change: (item: Tree) => Tree): Tree {
  return tree.kind === 'list' ? { ...tree, items: tree.items.map(change) } : change(tree);
}

function changeEach(tree: Tree | undefined, change: (value: Tree) => Tree): Tree | undefined {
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
