import { hostRequirementsOf, type ServiceSpec } from '@skep/model';

import { asMap } from '../tree/merge.ts';
import { locationAt, type Tree, treeAt, type Entry, type MapTree } from '../tree/tree.ts';
import { sourceOf } from './field-sources.ts';

/** Source positions by `<service> <spec field>`, with field paths as in `HostRequirement.path`. */
export type FieldPositions = ReadonlyMap<string, { readonly line: number; readonly column: number }>;

/**
 * Returns the positions of the fields that require host permissions. `keys` are the Compose keys of `services`. Fields
 * from other files are skipped.
 */
export function hostAccessPositionsOf(
  root: Tree,
  keys: readonly string[],
  services: readonly ServiceSpec[],
  fieldsOf: (spec: ServiceSpec) => readonly string[] = (spec) =>
    hostRequirementsOf(spec).map(({ path }) => path),
): FieldPositions {
  const positions = new Map<string, { readonly line: number; readonly column: number }>();
  for (const [index, spec] of services.entries()) {
    for (const path of fieldsOf(spec)) {
      const [, field = path, label] = /^(.*?labels)\.(.+)$/.exec(path) ?? [];
      const source = path.startsWith('task.networks[') ? ['network_mode'] : sourceOf(stepsOf(field));
      const at = ['services', keys[index] ?? '', ...source];
      const { text, range } = labelEntryOf(treeAt(root, at), label)?.keyPlace ?? locationAt(root, at);
      if (text.file === undefined) {
        positions.set(`${spec.name} ${path}`, text.position(range[0]));
      }
    }
  }
  return positions;
}

/** The fields that the cluster may reject although the file is valid. The empty path is the service itself. */
const CHECKED_FIELDS = [
  '',
  'update',
  'labels',
  'endpoint.ports',
  'task.networks',
  'task.container.mounts',
  'task.container.secrets',
  'task.container.configs',
];

export const fieldPositionsOf = (
  root: Tree,
  keys: readonly string[],
  services: readonly ServiceSpec[],
): FieldPositions =>
  hostAccessPositionsOf(root, keys, services, ({ labels, task }) => [
    ...CHECKED_FIELDS,
    ...settingFields('labels', labels),
    ...settingFields('task.container.labels', task.container.labels),
  ]);

const settingFields = (path: string, labels: ServiceSpec['labels'] = {}): string[] =>
  Object.keys(labels).flatMap((label) => (label.startsWith('skep.') ? `${path}.${label}` : []));

/** Splits a field path such as `mounts[0].source` into segments. */
function stepsOf(path: string): (string | number)[] {
  return path
    .split(/[.[\]]+/)
    .filter((step) => step !== '')
    .map((step) => (/^\d+$/.test(step) ? Number(step) : step));
}

/** Labels can be a list, which is converted only once. */
const labelMaps = new WeakMap<Tree, MapTree>();

function labelEntryOf(labels: Tree | undefined, label: string | undefined): Entry | undefined {
  if (labels === undefined || label === undefined) {
    return undefined;
  }
  const map = labelMaps.get(labels) ?? asMap(labels, 'byKey');
  labelMaps.set(labels, map);
  return map.entries.get(label);
}
