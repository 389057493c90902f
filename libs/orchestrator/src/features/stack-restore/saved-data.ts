// Matches the copies in a backup with the slots that used them, from the cluster state in that backup.
import type { Service, Volume, VolumeClaim } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { claimsOf } from '../../core/tasks/claims.ts';
import type { VolumeIndex } from '../../storage/copies/volume-index.ts';
import type { StackVolumeCopy } from './choose-backup.ts';
import { belongsTo, writingSpecOf } from './saved-stack.ts';

/** The use of a volume by one slot. `service.spec` is the revision that wrote the data. */
export interface SavedUse {
  readonly service: Service;
  readonly slot: number;
  readonly claim: VolumeClaim;
}

export interface SavedData<C> {
  readonly volume: Volume;
  readonly uses: readonly SavedUse[];
  /** Absent if the backup has no intact copy of the volume. */
  readonly copy: C | undefined;
}

export const claimsOn = (
  { nodeId, nodeName }: Volume,
  { service, slot }: Omit<SavedUse, 'claim'>,
): readonly VolumeClaim[] =>
  claimsOf(service, { spec: service.spec.task, slot }, { id: nodeId, hostname: nodeName });

/** Returns the volumes that were bound at the time of a backup. `copies` are those of that backup. */
export function savedData<C extends StackVolumeCopy>(saved: ReadTx, copies: readonly C[]): SavedData<C>[] {
  const byName = Map.groupBy(copies, ({ name }) => name);
  return saved.list('volume').flatMap((volume) => {
    const uses = volume.stale === undefined ? usesOf(saved, volume, copies) : [];
    const named = byName.get(volume.name) ?? [];
    // A volume can move between the state file and its copy.
    const copy =
      named.find(({ node }) => node === volume.nodeId || node === volume.nodeName) ??
      named.find(({ dataId }) => dataId !== undefined && dataId === volume.observed?.lineage?.dataId);
    return uses.length === 0 ? [] : { volume, uses, copy };
  });
}

function usesOf(saved: ReadTx, volume: Volume, copies: readonly StackVolumeCopy[]): SavedUse[] {
  return (volume.users ?? []).flatMap(({ service: name, slot }) => {
    const stored = saved.byName('service', name);
    if (stored === undefined) {
      return [];
    }
    const service = { ...stored, spec: writingSpecOf(saved, stored, copies) };
    const claim = claimsOn(volume, { service, slot }).find((each) => each.name === volume.name);
    return claim === undefined ? [] : { service, slot, claim };
  });
}

/** Returns the services that use a volume and are not in a stack. */
export function outsideUsers(index: VolumeIndex, stack: string, volume: string): string[] {
  const users = new Set([
    ...index.servicesOf(volume),
    ...index.copies(volume).flatMap((copy) => index.boundServices(copy)),
  ]);
  return [...users].filter(({ spec }) => !belongsTo(stack, spec)).map(({ spec }) => spec.name);
}
