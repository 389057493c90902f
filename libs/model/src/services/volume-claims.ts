import { isSwarmError, sha256Hex } from '@skep/kernel';

import type { Labels } from '../base/meta.ts';
import { STACK_LABEL } from '../base/stack-label.ts';
import { expandTemplate, type TemplateContext } from '../base/task-template.ts';
import type { Mount } from '../containers/container-spec.ts';
import { dataDirectoryOf, normalizeHostPath } from '../volumes/data-directories.ts';
import type { VolumeStorage } from '../volumes/volume.ts';
import { foundMountsOf, slotVolumeName, slotVolumePrefix, type FoundData } from './found-data.ts';
import { mountStorageOf } from './volume-storage.ts';

/** A value that is equal for equal driver options; undefined without options. */
export function volumeOptionsDigest(options: Readonly<Record<string, string>> = {}): string | undefined {
  const entries = Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length === 0
    ? undefined
    : sha256Hex(new TextEncoder().encode(JSON.stringify(entries))).slice(0, 16);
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
  /** The spec does not name it: it is an anonymous volume or a plain host path. See `Service.foundData`. */
  readonly isFound?: true;
  readonly mount: Mount;
}

/** A task, or a slot that is about to get one. */
export interface VolumeClaimant {
  readonly serviceId: string;
  readonly serviceName: string;
  readonly serviceLabels: Labels | undefined;
  readonly mounts: readonly Mount[] | undefined;
  readonly foundData?: FoundData | undefined;
  readonly slot: number;
  readonly node?: { readonly id: string; readonly hostname: string } | undefined;
}

const NO_CLAIMS: readonly VolumeClaim[] = [];

/** The volumes and data directories of a task, one claim for each name. */
export function volumeClaimsOf(claimant: VolumeClaimant): readonly VolumeClaim[] {
  if (claimant.mounts === undefined && claimant.foundData === undefined) {
    return NO_CLAIMS;
  }
  const claims = new Map<string, VolumeClaim>();
  const declared = (claimant.mounts ?? []).map((mount) => claimOf(mount, claimant));
  const found = foundMountsOf(claimant.mounts, claimant.foundData).map((mount) =>
    foundClaimOf(mount, claimant),
  );
  for (const claim of [...declared, ...found]) {
    if (claim !== undefined && claims.get(claim.name)?.isWritable !== true) {
      claims.set(claim.name, claim);
    }
  }
  return [...claims.values()];
}

function claimOf(mount: Mount, claimant: VolumeClaimant): VolumeClaim | undefined {
  const { serviceLabels } = claimant;
  const source = mount.type === 'tmpfs' ? undefined : expandSource(mount.source ?? '', claimant);
  if (source === undefined) {
    return undefined;
  }
  const name = mount.type === 'volume' ? source.name : dataDirectoryOf(source.name, serviceLabels);
  if (name === undefined || name === '') {
    return undefined;
  }
  return {
    name,
    storage: mountStorageOf(mount, serviceLabels),
    isWritable: mount.readOnly !== true,
    isExternal: isExternal(mount, serviceLabels),
    isPerNode: mount.type === 'volume' && source.isPerNode,
    mount,
  };
}

function foundClaimOf(mount: Mount, claimant: VolumeClaimant): VolumeClaim | undefined {
  const { serviceName, serviceLabels, slot } = claimant;
  const storage = mountStorageOf(mount, serviceLabels);
  const claim = { storage, isWritable: true, isExternal: false, isFound: true, mount } as const;
  if (mount.type === 'volume') {
    const name = slotVolumeName(slotVolumePrefix(serviceName, slot), mount.target);
    return name === undefined ? undefined : { ...claim, name, isPerNode: false };
  }
  const source = expandSource(mount.source ?? '', claimant);
  return source === undefined || dataDirectoryOf(source.name, serviceLabels) !== undefined
    ? undefined
    : { ...claim, name: normalizeHostPath(source.name), isPerNode: source.isPerNode };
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
