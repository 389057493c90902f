import { hostRequirementsOf, type ServiceSpec } from '@skep/model';

import { locationAt, type Tree } from '../tree/tree.ts';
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
      const source = path.startsWith('task.networks[') ? ['network_mode'] : sourceOf(stepsOf(path));
      const { text, range } = locationAt(root, ['services', keys[index] ?? '', ...source]);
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
): FieldPositions => hostAccessPositionsOf(root, keys, services, () => CHECKED_FIELDS);

/** Splits a field path such as `mounts[0].source` into segments. */
function stepsOf(path: string): (string | number)[] {
  return path
    .split(/[.[\]]+/)
    .filter((step) => step !== '')
    .map((step) => (/^\d+$/.test(step) ? Number(step) : step));
}
