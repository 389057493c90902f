import { isSwarmError } from '@skep/kernel';

import { truncate, type HostRequirement } from '../base/host-requirement.ts';
import { expandTemplate } from '../base/task-template.ts';
import type { Mount } from '../containers/container-spec.ts';
import type { ServiceSpec } from '../services/service.ts';
import { isPluginDriver } from '../services/volume-storage.ts';
import { SETTINGS } from '../settings/registry.ts';
import { DATA_DIRECTORIES_LABEL, dataDirectoryOf, normalizeHostPath } from '../volumes/data-directories.ts';

/** The parts of a service's spec that its templates can read. */
type TemplateInputs = Pick<ServiceSpec, 'name' | 'labels'>;

/** Returns the host permissions that a mount requires. `path` is the mount's field path in the spec. */
export function mountRequirements(mount: Mount, path: string, service: TemplateInputs): HostRequirement[] {
  switch (mount.type) {
    case 'bind': {
      const source = sourceKey(mount.source ?? '', service);
      const what = `mounts host path ${truncate(displayedSource(mount.source ?? '', service))}`;
      return [
        { right: 'host.paths', what, path: `${path}.source`, grants: bindGrants(mount, source) },
        ...parentRequirements(displayedSource(mount.source ?? '', service), service),
      ];
    }
    case 'volume':
      return volumeRequirements(mount, `${path}.volume.driver.options`);
    case 'tmpfs':
      return [];
  }
}

/** Backups and moves cover an entire data directory, which can be a parent of the mounted path. */
function parentRequirements(source: string, { labels }: TemplateInputs): HostRequirement[] {
  const directory = dataDirectoryOf(source, labels);
  if (directory === undefined || directory === normalizeHostPath(source)) {
    return [];
  }
  const what = `uses host path ${truncate(directory)} as a data directory`;
  const right = SETTINGS[DATA_DIRECTORIES_LABEL].permission;
  return [{ right, what, path: `labels.${DATA_DIRECTORIES_LABEL}`, grants: [`data:${directory}`] }];
}

/**
 * A grant covers only the exact path. A path below it could be a symlink that the service created, to anywhere on the
 * host.
 */
function bindGrants({ readOnly, bind = {} }: Mount, source: string): string[] {
  const isReadOnly = readOnly === true && bind.submounts !== 'writable';
  const isShared = bind.propagation === 'shared' || bind.propagation === 'rshared';
  return [
    `path:${source}`,
    ...(isReadOnly ? [] : [`write:${source}`]),
    ...(bind.nonRecursive === true ? [] : [`below:${source}`]),
    ...(isShared ? [`share:${source}`] : []),
  ];
}

/** A template action that prints one field, or one label whose name it captures. */
const SIMPLE_ACTION =
  /\{\{-?\s*(?:index\s+\.Service\.Labels\s+"([^"\\]*)"|\.Service\.Labels\.(\w+)|\.Service\.(?:ID|Name)|\.(?:Node|Task)(?:\.\w+)+)\s*-?\}\}/g;

/**
 * A value that is equal for two bind sources only if they expand to the same path for every task. It holds the template
 * and everything in the spec that the template can read: the labels it names, or all labels if it does more than print fields.
 */
function sourceKey(source: string, { name, labels = {} }: TemplateInputs): string {
  if (!source.includes('{{')) {
    return JSON.stringify([source]);
  }
  const named = [...source.matchAll(SIMPLE_ACTION)].map(([, quoted, plain]) => quoted ?? plain);
  const readsAll = source.replaceAll(SIMPLE_ACTION, '').includes('{{');
  const read = Object.entries(labels).filter(([key]) => readsAll || named.includes(key));
  return JSON.stringify([source, name, read.sort(([a], [b]) => (a < b ? -1 : 1))]);
}

/** Expands the service's values in a bind source, for messages. Node and task values are not known yet. */
function displayedSource(source: string, { name, labels = {} }: TemplateInputs): string {
  const Platform = { Architecture: '{{.Node.Platform.Architecture}}', OS: 'linux' };
  const context = {
    Service: { ID: '{{.Service.ID}}', Name: name, Labels: labels },
    Node: { ID: '{{.Node.ID}}', Hostname: '{{.Node.Hostname}}', Platform },
    Task: { ID: '{{.Task.ID}}', Name: '{{.Task.Name}}', Slot: '{{.Task.Slot}}' },
  };
  try {
    return expandTemplate(source, context, 'mount source');
  } catch (error) {
    if (isSwarmError(error)) {
      return source;
    }
    throw error;
  }
}

/** The driver options of a volume can mount a directory or disk of the host. */
function volumeRequirements({ volume, readOnly }: Mount, path: string): HostRequirement[] {
  const { name = '', options = {} } = volume?.driver ?? {};
  if (!isHostVolume(options, name)) {
    return [];
  }
  const grantsOf = (source: readonly unknown[]): string[] => {
    // As with bind mounts, a grant covers only the same subpath.
    const key = JSON.stringify([...source, volume?.subpath ?? '']);
    return [`volume:${key}`, ...(readOnly === true ? [] : [`write:${key}`])];
  };
  if (isPluginDriver(name)) {
    const what = `passes options to volume plugin ${truncate(name)}, which can expose host files`;
    const grants = grantsOf([name, Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1))]);
    return [{ right: 'host.paths', what, path, grants }];
  }
  const { type = '', device = '', o = '' } = options;
  return [
    {
      right: 'host.paths',
      what: device.startsWith('/')
        ? `mounts host path ${truncate(device)}`
        : `mounts a volume of type ${truncate(type)}, which can expose host files`,
      path,
      grants: grantsOf([type, device, o]),
    },
  ];
}

/** File system types that expose no host files. */
const NON_HOST_TYPES: ReadonlySet<string> = new Set(['nfs', 'nfs4', 'cifs', 'tmpfs']);

/** Whether the driver options of a volume can expose host files. Only a plugin knows what its options mean. */
export function isHostVolume(options: Readonly<Record<string, string>>, driver?: string): boolean {
  if (isPluginDriver(driver)) {
    return Object.keys(options).length > 0;
  }
  const { type = '', device = '', o = '' } = options;
  const isPlain = type === '' && device === '';
  // For a bind mount, the kernel ignores the type and uses only the device.
  const isBind = o.split(',').some((option) => option === 'bind' || option === 'rbind');
  // Nodes do not expand templates in options, but this check must not depend on that.
  const hasTemplate = /\{\{.*\}\}/s.test(o);
  return !isPlain && (isBind || hasTemplate || !NON_HOST_TYPES.has(type));
}
