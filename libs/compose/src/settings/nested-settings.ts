import { closest, didYouMean } from '@skep/kernel/closest';
import { isDeepEqual } from '@skep/kernel/deep-equal';
import { childNodeOf, similarLabels, type Setting, type SettingNode } from '@skep/model/settings';

import { DIAGNOSTICS_MAX, type DocumentPath, type Report } from '../diagnostics/diagnostics.ts';
import { flag, text, keyValues } from '../shape/scalars.ts';
import { list, reportError, reportWrongKind, type Cursor } from '../shape/shapes.ts';
import { asMap } from '../tree/merge.ts';
import { SETTING_ROOTS } from '../tree/setting-nodes.ts';
import {
  childOf,
  entriesOf,
  isNull,
  mapTree,
  textTree,
  treeAt,
  withEntries,
  type MapTree,
  type Tree,
  locationAt,
} from '../tree/tree.ts';

interface NestedValue extends Cursor {
  readonly label: string;
  readonly setting: Setting;
  readonly labelText: string;
}

/** Converts `x-skep` of all objects to labels that keep their source positions. Returns `root` if there are none. */
export function withSettingLabels(root: Tree, report: Report): Tree {
  let result = root;
  for (const [section, node] of SETTING_ROOTS) {
    const objects = childOf(root, section);
    const changes = entriesOf(objects).flatMap(([name, { value: tree }]): [string, Tree][] => {
      const object = { tree, path: [section, name] };
      const values = readObject(object, node, report);
      return values.length === 0 ? [] : [[name, withLabels(object, values, report)]];
    });
    if (changes.length > 0 && objects?.kind === 'map') {
      result = withTreeAt(result, [section], withEntries(objects, changes));
    }
  }
  return result;
}

function readObject({ tree, path }: Cursor, node: SettingNode, report: Report): NestedValue[] {
  const warn = (at: DocumentPath, message: string): void =>
    report({ severity: 'warning', path: [...path, ...at], atKey: true, message });
  if (treeAt(tree, ['deploy', 'x-skep']) !== undefined) {
    warn(['deploy', 'x-skep'], 'x-skep has no effect under deploy; move it to the service');
  }
  const block = childOf(tree, 'x-skep');
  if (block === undefined) {
    return [];
  }
  if (isExternal(childOf(tree, 'external'))) {
    warn(['x-skep'], 'x-skep has no effect on an external object; set the labels when you create it');
    return [];
  }
  // A block without any setting only gets warnings. In any other block, to
  // ignore a key such as a misplaced `allow` would leave the domain open.
  const hasSettings = entriesOf(block).some(
    ([key]) => childNodeOf(node, key.split('.')[0] ?? '') !== undefined,
  );
  const reportKey: Report = (finding) => report(hasSettings ? finding : { ...finding, severity: 'warning' });
  return readNode({ tree: block, path: [...path, 'x-skep'] }, node, 'skep', reportKey);
}

/** The shape of the file reports an invalid value. */
const isExternal = (tree: Tree | undefined): boolean =>
  tree !== undefined && (tree.kind === 'map' || flag({ tree, path: [] }, () => undefined) === true);

function readNode(cursor: Cursor, node: SettingNode, label: string, report: Report): NestedValue[] {
  const { tree, path } = cursor;
  const { setting, children } = node;
  if (isNull(tree)) {
    return [];
  }
  if (setting !== undefined && (tree.kind !== 'map' || children.size === 0)) {
    const labelText = readValue(cursor, setting, report);
    return labelText === undefined ? [] : [{ ...cursor, label, setting, labelText }];
  }
  if (tree.kind !== 'map') {
    reportWrongKind(cursor, report, 'a mapping');
  }
  const unknown = entriesOf(tree).filter(([key]) => childNodeOf(node, key) === undefined);
  for (const [key] of unknown.slice(0, DIAGNOSTICS_MAX)) {
    report({ severity: 'error', path: [...path, key], atKey: true, message: unknownSetting(node, key) });
  }
  return entriesOf(tree).flatMap(([key, { value }]) => {
    const child = childNodeOf(node, key);
    const inner = key === setting?.valueKey ? label : `${label}.${key}`;
    return child === undefined ? [] : readNode({ tree: value, path: [...path, key] }, child, inner, report);
  });
}

function unknownSetting({ label, children }: SettingNode, written: string): string {
  const key = written.slice(0, 80);
  const keys = [...children.keys()];
  // Finds the nested form of a key that is written like a label or a flag.
  const nested = similarLabels(`${label}.${key.replace(/^skep\./, '')}`)
    .map((each) => each.slice(label.length + 1).split('.'))
    .filter(([first = '']) => children.has(first))
    .map((steps) => steps.reduceRight((inner, step) => `${step}: {${inner}}`));
  return `unknown setting ${key}; ${didYouMean(closest(key, keys)) ?? didYouMean(nested) ?? `use ${keys.join(', ')}`}`;
}

/** Returns the text of the label, if the value is valid. */
function readValue(cursor: Cursor, { type }: Setting, report: Report): string | undefined {
  let value: string | undefined;
  const { tree } = cursor;
  const takesList = type.kind === 'list' || type.kind === 'command';
  if (takesList && tree.kind === 'scalar' && typeof tree.value === 'boolean') {
    // As text, `false` would be a valid host name or command.
    reportError(cursor, report, 'must be a string or a list, not a boolean; remove the key to turn it off');
  } else if (takesList && tree.kind === 'list') {
    const items = list(text)(cursor, report);
    value = type.kind === 'list' ? items && (type.join?.(items) ?? items.join(',')) : JSON.stringify(items);
  } else {
    value = type.kind === 'boolean' ? flag(cursor, report)?.toString() : text(cursor, report);
  }
  const parsed = value === undefined ? undefined : type.parse(value);
  if (parsed?.ok === false) {
    reportError(cursor, report, parsed.error.message);
    return undefined;
  }
  return value;
}

function withLabels({ tree, path }: Cursor, values: readonly NestedValue[], report: Report): Tree {
  const labelsAt = (at: DocumentPath): MapTree => {
    const labels = treeAt(tree, at);
    if (labels === undefined || isNull(labels)) {
      return mapTree(new Map(), tree.place);
    }
    // The conversion drops invalid items, so they are reported here.
    keyValues({ tree: labels, path: [...path, ...at] }, (finding) =>
      report({ ...finding, place: locationAt(tree, finding.path.slice(path.length)) }),
    );
    return asMap(labels, 'byKey');
  };
  const target = path[0] === 'services' ? ['deploy', 'labels'] : ['labels'];
  const [own, outer] = [labelsAt(target), labelsAt(['labels'])];
  for (const value of values) {
    const { label, setting, labelText } = value;
    const differs = (other: Tree | undefined): boolean =>
      other?.kind === 'scalar' && !isDeepEqual(setting.type.parse(other.text), setting.type.parse(labelText));
    if (differs(childOf(own, label)) || differs(childOf(outer, label))) {
      reportError(value, report, `the label ${label} has a different value; remove one of the two`);
    }
  }
  const added = values.map((value) => [value.label, textTree(value.labelText, value.tree.place)] as const);
  return withTreeAt(tree, target, withEntries(own, added));
}

/** Creates missing parents. An invalid parent stays, so that its shape reports it. */
function withTreeAt(tree: Tree | undefined, [key, ...rest]: readonly string[], value: Tree): Tree {
  if (key === undefined) {
    return value;
  }
  const parent = tree === undefined || isNull(tree) ? mapTree(new Map(), value.place) : tree;
  return parent.kind === 'map'
    ? withEntries(parent, [[key, withTreeAt(childOf(parent, key), rest, value)]])
    : parent;
}
