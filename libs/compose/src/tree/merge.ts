import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { settingNodeAt } from './setting-nodes.ts';
import {
  childOf,
  entriesOf,
  isNull,
  mapTree,
  fingerprintOf,
  nullTree,
  textTree,
  withEntries,
  type Entry,
  type ListTree,
  type MapTree,
  type Tree,
} from './tree.ts';

/** Rules for values that merge as mappings, even when written in another form. */
type MapRule =
  /** `KEY=value` items and mappings, merged by key. */
  | 'byKey'
  /** Lists of names and mappings of options, merged by name. */
  | 'byName'
  /** A build directory, which is short for `{context}`. */
  | 'byContext';

/** How the lists at one path of a document are merged. */
type ListRule =
  | MapRule
  /** The later value replaces the earlier one. */
  | 'replace'
  /** `name=address` entries, where a name may occur several times. */
  | 'asLines'
  /** Items are deduplicated by the key that this function returns. */
  | ((item: Tree) => string);

const portOf = (item: Tree): string => {
  if (item.kind !== 'map') {
    return item.kind === 'scalar' ? item.text.replace(/\/tcp$/, '') : '';
  }
  const part = (key: string): string => textAt(item, key) ?? '';
  const protocol = part('protocol');
  return [part('host_ip'), part('published'), part('target')]
    .filter((text) => text !== '')
    .join(':')
    .concat(protocol === '' || protocol === 'tcp' ? '' : `/${protocol}`);
};

const targetOf = (item: Tree): string => {
  if (item.kind !== 'scalar') {
    return textAt(item, 'target') ?? textAt(item, 'source') ?? '';
  }
  const parts = item.text.split(':');
  return parts[1] ?? item.text;
};

const identityOf = (item: Tree): string => (item.kind === 'scalar' ? item.text : fingerprintOf(item));

/** The lists that are not simply concatenated. `*` matches any key. */
const RULES: readonly (readonly [DocumentPath, ListRule])[] = [
  ...['command', 'entrypoint'].map((key): [DocumentPath, ListRule] => [['services', '*', key], 'replace']),
  [['services', '*', 'healthcheck', 'test'], 'replace'],
  [['services', '*', 'extra_hosts'], 'asLines'],
  ...['environment', 'labels', 'annotations', 'sysctls'].map((key): [DocumentPath, ListRule] => [
    ['services', '*', key],
    'byKey',
  ]),
  [['services', '*', 'deploy', 'labels'], 'byKey'],
  [['services', '*', 'build'], 'byContext'],
  ...['args', 'labels', 'additional_contexts'].map((key): [DocumentPath, ListRule] => [
    ['services', '*', 'build', key],
    'byKey',
  ]),
  [['services', '*', 'build', 'extra_hosts'], 'asLines'],
  ...['networks', 'volumes', 'secrets', 'configs'].map((key): [DocumentPath, ListRule] => [
    [key, '*', 'labels'],
    'byKey',
  ]),
  ...['networks', 'depends_on'].map((key): [DocumentPath, ListRule] => [['services', '*', key], 'byName']),
  [['services', '*', 'ports'], portOf],
  ...['volumes', 'secrets', 'configs', 'devices'].map((key): [DocumentPath, ListRule] => [
    ['services', '*', key],
    targetOf,
  ]),
  ...['cap_add', 'cap_drop', 'dns', 'dns_search', 'dns_opt', 'env_file', 'expose', 'group_add'].map(
    (key): [DocumentPath, ListRule] => [['services', '*', key], identityOf],
  ),
  ...['profiles', 'security_opt', 'tmpfs'].map((key): [DocumentPath, ListRule] => [
    ['services', '*', key],
    identityOf,
  ]),
];

function ruleFor(path: DocumentPath): ListRule | undefined {
  return RULES.find(
    ([pattern]) =>
      pattern.length === path.length && pattern.every((step, index) => step === '*' || step === path[index]),
  )?.[1];
}

/**
 * Merges an override document into a base, as in the Compose specification: mappings are merged, lists are
 * concatenated, and scalars are replaced. `!reset` removes a value, and `!override` replaces it without merging.
 */
export function mergeTrees(base: Tree, override: Tree, path: DocumentPath = []): Tree {
  const rule = ruleFor(path);
  if (override.mark === undefined && isNull(override)) {
    return isNullAValue(path) ? override : base;
  }
  if (override.mark !== undefined || isNull(base) || rule === 'replace') {
    return applyTags(override);
  }
  if (path[2] === 'x-skep') {
    return mergeSettings(base, override, path);
  }
  if (isMapRule(rule)) {
    return mergeMaps(asMap(base, rule), withImpliedConditions(asMap(override, rule), path), path);
  }
  if (rule === 'asLines') {
    return mergeLists(asLines(base), asLines(override), identityOf);
  }
  if (base.kind === 'map' && override.kind === 'map') {
    return isOtherDriver(path, base, override) ? applyTags(override) : mergeMaps(base, override, path);
  }
  return mergesAsList(base, override, rule)
    ? mergeLists(asList(base), asList(override), rule)
    : applyTags(override);
}

/** A setting is replaced like its label. A short form such as `domain: a.test` merges with the long form. */
function mergeSettings(base: Tree, override: Tree, path: DocumentPath): Tree {
  const key = settingNodeAt(path)?.setting?.valueKey;
  const expand = (tree: Tree): Tree =>
    key === undefined || tree.kind === 'map' || key === path.at(-1)
      ? tree
      : withEntries(mapTree(new Map(), tree.place), [[key, tree]]);
  const [below, above] = [expand(base), expand(override)];
  return below.kind === 'map' && above.kind === 'map' ? mergeMaps(below, above, path) : applyTags(override);
}

/** `command: null` restores the image's command, and a variable without a value is taken from the environment. */
const isNullAValue = (path: DocumentPath): boolean =>
  ruleFor(path) === 'replace' || ruleFor(path.slice(0, -1)) === 'byKey';

/** `depends_on: [db]` means `service_started`, which replaces an earlier condition. */
function withImpliedConditions(tree: MapTree, path: DocumentPath): MapTree {
  const bare =
    path[2] === 'depends_on'
      ? entriesOf(tree).filter(([, { value }]) => isNull(value) && value.mark === undefined)
      : [];
  return withEntries(
    tree,
    bare.map(([name, { keyPlace }]) => [
      name,
      mapTree(new Map([['condition', { keyPlace, value: textTree('service_started', keyPlace) }]]), keyPlace),
    ]),
  );
}

/** Whether the values merge as lists. A scalar counts as a list of one item. */
function mergesAsList(base: Tree, override: Tree, rule: ListRule | undefined): boolean {
  const kinds = [base.kind, override.kind];
  return !kinds.includes('map') && (kinds.includes('list') || rule !== undefined);
}

/** Logging options are not merged if the driver changes. */
function isOtherDriver(path: DocumentPath, base: MapTree, override: MapTree): boolean {
  const [from, to] = [textAt(base, 'driver'), textAt(override, 'driver')];
  return path.length === 3 && path[2] === 'logging' && from !== undefined && to !== undefined && from !== to;
}

function mergeMaps(base: MapTree, override: MapTree, path: DocumentPath): MapTree {
  const entries = new Map(base.entries);
  for (const [key, entry] of override.entries) {
    const existing = entries.get(key);
    if (entry.value.mark === 'reset') {
      entries.delete(key);
    } else {
      const value =
        existing === undefined
          ? applyTags(entry.value)
          : mergeTrees(existing.value, entry.value, [...path, key]);
      entries.set(key, { ...entry, value });
    }
  }
  return { ...base, place: override.place, entries };
}

function mergeLists(
  base: ListTree,
  override: ListTree,
  rule: ((item: Tree) => string) | undefined,
): ListTree {
  const added = (applyTags(override) as ListTree).items;
  if (rule === undefined) {
    return { ...override, items: [...base.items, ...added] };
  }
  const items = new Map<string, Tree>();
  for (const item of [...base.items, ...added]) {
    items.set(rule(item), item);
  }
  return { ...override, items: [...items.values()] };
}

/** Applies the merge tags recursively: removes `!reset` nodes and clears the other tags. */
function applyTags({ mark: tag, ...tree }: Tree): Tree {
  if (tag === 'reset') {
    return nullTree(tree.place);
  }
  if (tree.kind === 'scalar') {
    return tree;
  }
  if (tree.kind === 'list') {
    return { ...tree, items: tree.items.filter(({ mark }) => mark !== 'reset').map(applyTags) };
  }
  const entries = [...tree.entries].flatMap(([key, entry]): [string, Entry][] =>
    entry.value.mark === 'reset' ? [] : [[key, { ...entry, value: applyTags(entry.value) }]],
  );
  return { ...tree, entries: new Map(entries) };
}

function asList(tree: Tree): ListTree {
  return tree.kind === 'list' ? tree : { kind: 'list', items: [tree], place: tree.place };
}

function asLines(tree: Tree): ListTree {
  const items = entriesOf(tree).flatMap(([key, { value }]) =>
    asList(applyTags(value))
      .items.filter((item) => !isNull(item))
      .map((item) => textTree(`${key}=${item.kind === 'scalar' ? item.text : ''}`, item.place)),
  );
  return tree.kind === 'map' ? { kind: 'list', items, place: tree.place } : asList(tree);
}

const isMapRule = (rule: ListRule | undefined): rule is MapRule =>
  rule === 'byKey' || rule === 'byName' || rule === 'byContext';

/** Converts `[A=1, B]` to `{A: 1, B: null}`, `[db]` to `{db: null}`, and a build directory to `{context: ./web}`. */
export function asMap(tree: Tree, rule: MapRule): MapTree {
  if (tree.kind === 'map') {
    return tree;
  }
  if (rule === 'byContext') {
    return mapTree(new Map([['context', { keyPlace: tree.place, value: tree }]]), tree.place);
  }
  const entries = new Map<string, Entry>();
  for (const item of asList(tree).items) {
    if (item.kind === 'scalar') {
      const split = rule === 'byKey' ? item.text.search(/=/) : -1;
      const key = split === -1 ? item.text : item.text.slice(0, split);
      const value = split === -1 ? nullTree(item.place) : textTree(item.text.slice(split + 1), item.place);
      entries.set(key, { keyPlace: item.place, value });
    }
  }
  return mapTree(entries, tree.place);
}

function textAt(tree: Tree, key: string): string | undefined {
  const value = childOf(tree, key);
  return value?.kind === 'scalar' && !isNull(value) ? value.text : undefined;
}
