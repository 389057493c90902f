import { hostRequirementsOf, type ServiceSpec } from '@skep/model';

import { placeAt, type Tree } from '../tree/tree.ts';
import { sourceOf } from './issue-places.ts';

/** Where a stack's text has services reach into their hosts: by `<service> <field of its spec>`, as in `HostRequirement.path`. */
export type HostPlaces = ReadonlyMap<string, { readonly line: number; readonly column: number }>;

/** `keys` are those of `services` in the text. What stands in another file has no place in this one. */
export function hostPlacesOf(
  root: Tree,
  keys: readonly string[],
  services: readonly ServiceSpec[],
  fieldsOf: (spec: ServiceSpec) => readonly string[] = (spec) =>
    hostRequirementsOf(spec).map(({ path }) => path),
): HostPlaces {
  const places = new Map<string, { readonly line: number; readonly column: number }>();
  for (const [index, spec] of services.entries()) {
    for (const path of fieldsOf(spec)) {
      const source = path.startsWith('task.networks[') ? ['network_mode'] : sourceOf(stepsOf(path));
      const { text, range } = placeAt(root, ['services', keys[index] ?? '', ...source]);
      if (text.file === undefined) {
        places.set(`${spec.name} ${path}`, text.position(range[0]));
      }
    }
  }
  return places;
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

export const fieldPlacesOf = (
  root: Tree,
  keys: readonly string[],
  services: readonly ServiceSpec[],
): HostPlaces => hostPlacesOf(root, keys, services, () => CHECKED_FIELDS);

/** `mounts[0].source` as steps. */
function stepsOf(path: string): (string | number)[] {
  return path
    .split(/[.[\]]+/)
    .filter((step) => step !== '')
    .map((step) => (/^\d+$/.test(step) ? Number(step) : step));
}
