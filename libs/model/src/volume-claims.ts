import { isSwarmError, sha256Hex } from '@skep/kernel';

import type { Mount } from './container-spec.ts';
import type { Labels } from './meta.ts';
import { STACK_LABEL } from './stack-label.ts';
import { expandTemplate, type TemplateContext } from './task-template.ts';
import type { VolumeStorage } from './volume.ts';

/** On a volume, or on a service for all of its volumes: the data may be lost, so it does not bind a task to a node. */
export const DISPOSABLE_LABEL = 'skep.disposable';
/** On a service: two of its tasks may write to one volume at the same time, so `start-first` stays in effect. */
export const CONCURRENT_WRITES_LABEL = 'skep.concurrent-writes';
/** On a service: the host paths that hold its data, separated by commas. Compose files set it for `./data` mounts. */
export const DATA_DIRECTORIES_LABEL = 'skep.data-directories';

const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|smbfs|ceph|glusterfs|lustre|9p|virtiofs|fuse\..+)$/;

type Options = Readonly<Record<string, string>>;

/** Whether a label is present and not switched off. */
export function isLabelSet(labels: Labels | undefined, name: string): boolean {
  const value = labels?.[name];
  return value !== undefined && !['false', '0', 'no', 'off'].includes(value.toLowerCase());
}

/** Classifies a volume of the `local` driver by its options and labels. */
export function volumeStorageOf(options: Options = {}, labels?: Labels): VolumeStorage {
  const { type } = options;
  if (type !== undefined && NETWORK_TYPES.test(type)) {
    return 'network';
  }
  if (type === 'tmpfs' || type === 'ramfs' || isLabelSet(labels, DISPOSABLE_LABEL)) {
    return 'disposable';
  }
  return type === undefined ? 'local' : 'device';
}

/** A value that is equal for equal driver options; undefined without options. */
export function volumeOptionsDigest(options: Options = {}): string | undefined {
  const entries = Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length === 0
    ? undefined
    : sha256Hex(new TextEncoder().encode(JSON.stringify(entries))).slice(0, 16);
}

export function formatDataDirectories(paths: readonly string[]): string {
  return paths.map((path) => path.replaceAll('%', '%25').replaceAll(',', '%2C')).join(',');
}

function dataDirectoriesOf(labels: Labels | undefined): string[] {
  return (labels?.[DATA_DIRECTORIES_LABEL] ?? '')
    .split(',')
    .map((path) => path.trim().replaceAll('%2C', ',').replaceAll('%25', '%').replace(/\/+$/, ''))
    .filter((path) => path.startsWith('/'));
}

/** A task's use of a named volume or data directory. */
export interface VolumeClaim {
  /** With templates expanded. For a claim with `isPerNode`, it is only valid on the node that was given. */
  readonly name: string;
  readonly storage: VolumeStorage;
  readonly isWritable: boolean;
  /** Declared `external` in a stack file: it must exist already. */
  readonly isExternal: boolean;
  /** The name has a template such as `{{.Node.Hostname}}`. */
  readonly isPerNode: boolean;
  readonly mount: Mount;
}

/** A task, or a slot that is about to get one. */
export interface VolumeClaimant {
  readonly serviceId: string;
  readonly serviceName: string;
  readonly serviceLabels: Labels | undefined;
  readonly mounts: readonly Mount[] | undefined;
  readonly slot: number;
  readonly node?: { readonly id: string; readonly hostname: string } | undefined;
}

const NO_CLAIMS: readonly VolumeClaim[] = [];

/** The named volumes and data directories of a task, one claim for each name. */
export function volumeClaimsOf(claimant: VolumeClaimant): readonly VolumeClaim[] {
  if (claimant.mounts === undefined) {
    return NO_CLAIMS;
  }
  const claims = new Map<string, VolumeClaim>();
  for (const mount of claimant.mounts) {
    const claim = claimOf(mount, claimant);
    if (claim !== undefined && claims.get(claim.name)?.isWritable !== true) {
      claims.set(claim.name, claim);
    }
  }
  return [...claims.values()];
}

/** Whether a claim or copy has data that exists on one node only. */
export const isNodeLocal = ({ storage }: Pick<VolumeClaim, 'storage'>): boolean =>
  storage === 'local' || storage === 'device';

function claimOf(mount: Mount, claimant: VolumeClaimant): VolumeClaim | undefined {
  const { serviceLabels } = claimant;
  const source = mount.type === 'tmpfs' ? undefined : expandSource(mount.source ?? '', claimant);
  if (source === undefined) {
    return undefined;
  }
  const name =
    mount.type === 'volume'
      ? source.name
      : dataDirectoriesOf(serviceLabels).find((root) => `${source.name}/`.startsWith(`${root}/`));
  if (name === undefined || name === '') {
    return undefined;
  }
  return {
    name,
    storage: storageOf(mount, serviceLabels),
    isWritable: mount.readOnly !== true,
    isExternal: isExternal(mount, serviceLabels),
    isPerNode: mount.type === 'volume' && source.isPerNode,
    mount,
  };
}

function storageOf({ volume = {} }: Mount, serviceLabels: Labels | undefined): VolumeStorage {
  const { labels, driver } = volume;
  const isPlugin = driver !== undefined && !['', 'local', 'default'].includes(driver.name);
  const storage = isPlugin ? 'network' : volumeStorageOf(driver?.options, labels);
  return isNodeLocal({ storage }) && isLabelSet(serviceLabels, DISPOSABLE_LABEL) ? 'disposable' : storage;
}

/** Both `swarm stack deploy` and `docker stack deploy` put the stack's label on every volume that is not external. */
function isExternal({ volume }: Mount, serviceLabels: Labels | undefined): boolean {
  return (
    serviceLabels?.[STACK_LABEL] !== undefined &&
    volume !== undefined &&
    Object.keys(volume.labels ?? {}).length === 0 &&
    volume.driver === undefined
  );
}

/** Undefined for a name that no later task will have, and for an invalid template, which the node rejects. */
function expandSource(
  source: string,
  claimant: VolumeClaimant,
): { readonly name: string; readonly isPerNode: boolean } | undefined {
  if (!source.includes('{{')) {
    return { name: source, isPerNode: false };
  }
  const expand = (taskId: string, node = claimant.node): string =>
    expandTemplate(source, templateContextOf({ ...claimant, node }, taskId), 'mount source');
  try {
    const name = expand('a');
    return name === expand('b')
      ? { name, isPerNode: name !== expand('a', { id: '?', hostname: '?' }) }
      : undefined;
  } catch (error) {
    if (isSwarmError(error)) {
      return undefined;
    }
    throw error;
  }
}

function templateContextOf(claimant: VolumeClaimant, taskId: string): TemplateContext {
  const { serviceId, serviceName, serviceLabels = {}, slot, node } = claimant;
  return {
    Service: { ID: serviceId, Name: serviceName, Labels: serviceLabels },
    Node: { ID: node?.id ?? '', Hostname: node?.hostname ?? '', Platform: { Architecture: '', OS: 'linux' } },
    Task: { ID: taskId, Name: taskId, Slot: slot > 0 ? String(slot) : (node?.id ?? '') },
  };
}
