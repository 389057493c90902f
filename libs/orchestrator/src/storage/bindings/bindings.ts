import {
  retainedSpecs,
  volumeIdOf,
  type Node,
  type ServiceSpec,
  type Volume,
  type VolumeUser,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { hasOtherData, hasUsers } from '../copies/copy-problems.ts';
import { repinned } from '../copies/transfer-plan.ts';
import { VolumeIndex, isSameUser } from '../copies/volume-index.ts';

/** Returns the record of a copy, creating it if needed. */
export function ensureCopy(tx: WriteTx, nodeId: string, name: string): Volume {
  const id = volumeIdOf(nodeId, name);
  return tx.get('volume', id) ?? tx.create('volume', { id, name, nodeId, nodeName: nodeTitle(tx, nodeId) });
}

export function mergeUsers(
  existing: readonly VolumeUser[] = [],
  added: readonly VolumeUser[] = [],
): VolumeUser[] {
  return [...existing.filter((user) => !added.some((each) => isSameUser(each, user))), ...added];
}

/** Binds the slots of `source` to `target`. The caller removes them from `source`. */
export function handOver(tx: WriteTx, source: Volume, target: Volume): void {
  const to = tx.get('node', target.nodeId);
  if (to !== undefined) {
    repinServices(tx, source, to);
  }
  const moved = (source.users ?? []).filter(({ slot }) => slot > 0);
  tx.patch('volume', target.id, { users: mergeUsers(target.users, moved) });
}

/**
 * Frees a copy for the slots that have left `vacatedId`, if its own slots wait for other data. Those then wait at the vacated
 * record. Returns the current record of the copy.
 */
export function displaceWaitingSlots(tx: WriteTx, copy: Volume, vacatedId: string): Volume {
  const vacated = tx.get('volume', vacatedId);
  if (vacated === undefined || !hasUsers(copy) || !hasOtherData(copy)) {
    return copy;
  }
  handOver(tx, copy, vacated);
  const isThere = vacated.observed?.lineage?.dataId === copy.expectedDataId;
  tx.patch('volume', vacatedId, { expectedDataId: isThere ? undefined : copy.expectedDataId });
  return tx.patch('volume', copy.id, { users: undefined, expectedDataId: undefined });
}

/** A constraint that names the old node would keep a service from following its data, also after a rollback. */
export function repinServices(tx: WriteTx, source: Volume, to: Node): void {
  for (const service of new VolumeIndex(tx).boundServices(source)) {
    const repin = (spec: ServiceSpec): ServiceSpec => repinned(spec, source, to);
    const { previousSpec, lastGood, priorGood } = service;
    if (retainedSpecs(service).some((spec) => repin(spec) !== spec)) {
      tx.update('service', {
        ...service,
        ...(previousSpec && { previousSpec: repin(previousSpec) }),
        ...(lastGood && { lastGood: { ...lastGood, spec: repin(lastGood.spec) } }),
        ...(priorGood && { priorGood: { ...priorGood, spec: repin(priorGood.spec) } }),
        spec: repin(service.spec),
        changedFrom: service.version,
      });
    }
  }
}
