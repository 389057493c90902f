// Derives the primary, the volumes and the settings of each set from the volume records and the services.
import { isNodeLocal, type Service, type Volume, type VolumeSet } from '@skep/model';
import { replicationSettingsOf, wantsVolumeSet } from '@skep/model/replication';
import type { WriteTx } from '@skep/store';

import { isGlobal } from '../../core/tasks/claims.ts';
import { hasUsers } from '../copies/copy-problems.ts';
import { colocatedCopies } from '../copies/transfer-plan.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { copiesOfSet, isMember, servicesOfSet, setOf, type SetReports } from './sets.ts';

export const wantsSet = (service: Service): boolean =>
  !isGlobal(service) && wantsVolumeSet(service.spec.labels);

const isCurrent = ({ stale }: Volume): boolean => stale === undefined;

const NEW_SET = { term: 0, revision: 0, standbys: [], maxLagMs: replicationSettingsOf().maxLagMs };

/** Creates the records of the sets that services ask for. */
export function createWantedSets(tx: WriteTx, index: VolumeIndex, newId: () => string): void {
  for (const copy of tx.list('volume')) {
    const { observed, nodeId, name } = copy;
    const isWanted =
      observed !== undefined &&
      isNodeLocal(observed) &&
      isCurrent(copy) &&
      index.boundServices(copy).some(wantsSet);
    if (!isWanted || setOf(tx, copy) !== undefined) {
      continue;
    }
    const group = colocatedCopies(index, copy);
    const id = observed.setId ?? firstSetId(group);
    const isKnown = id === undefined ? group.some((each) => setOf(tx, each)) : tx.get('volumeSet', id);
    if (!isKnown) {
      const volumes = id === undefined ? group.map((each) => each.name).sort() : [name];
      tx.create('volumeSet', {
        ...NEW_SET,
        id: id ?? newId(),
        primaryId: nodeId,
        volumes,
        standbysWanted: 0,
      });
    }
  }
}

/** After a restore of an older cluster state, a standby may have the only copy of its data. */
export function adoptReportedSets(tx: WriteTx, reports: SetReports): void {
  for (const { setId: id, role, snapshot } of [...reports.values()].flat()) {
    if (role === 'standby' && tx.get('volumeSet', id) === undefined) {
      const volumes = [...(snapshot?.volumes ?? [])].sort();
      tx.create('volumeSet', { ...NEW_SET, id, volumes, standbysWanted: snapshot === undefined ? 0 : 1 });
    }
  }
}

/** When a task uses volumes of several sets, this set takes over the others. */
const firstSetId = (copies: readonly Volume[]): string | undefined =>
  copies.flatMap(({ observed }) => observed?.setId ?? []).sort()[0];

/**
 * Returns the set with the primary, volumes, term and settings that the records imply. A set whose data was removed or
 * replaced has no primary and wants no standbys.
 */
export function followVolumes(index: VolumeIndex, set: VolumeSet): VolumeSet {
  const own = copiesOfSet(index.tx, set);
  // With these, the last report of the node can be about other files.
  if (own.some((copy) => isCurrent(copy) && (copy.pendingMark ?? copy.expectedDataId) !== undefined)) {
    return { ...set, term: termOf(set, own) };
  }
  const copies = currentCopies(index, set, own);
  const [first] = copies;
  if (first === undefined) {
    const isWaiting = set.primaryId === undefined || own.some((copy) => !isCurrent(copy) && hasUsers(copy));
    return isWaiting ? set : { ...set, primaryId: undefined, standbysWanted: 0, sizeBytes: undefined };
  }
  const volumes = copies.map(({ name }) => name).sort();
  const followed = { ...set, primaryId: first.nodeId, volumes, term: termOf(set, copies) };
  return { ...followed, ...settingsOf(servicesOfSet(index, followed)) };
}

/** The copies that belong into the set, on the node that has its current data. */
function currentCopies(index: VolumeIndex, set: VolumeSet, own: readonly Volume[]): Volume[] {
  const rank = (copy: Volume): number => Number(hasUsers(copy)) * 2 + Number(copy.nodeId === set.primaryId);
  const members = index.tx
    .list('volume')
    .filter((copy) => isMember(set, copy) && isCurrent(copy))
    .sort((a, b) => rank(b) - rank(a) || (a.id < b.id ? -1 : 1));
  const isUnconverted = set.standbys.length === 0;
  const seed = members[0] ?? (isUnconverted ? own.find(isCurrent) : undefined);
  const group = seed === undefined ? [] : colocatedCopies(index, seed).filter(isCurrent);
  return (firstSetId(group) ?? set.id) === set.id ? group : group.filter((copy) => isMember(set, copy));
}

/** Each promotion, restore and selection of a copy gives it a higher epoch, which also survives a restore of the state. */
function termOf(set: VolumeSet, copies: readonly Volume[]): number {
  const epochs = copies.filter(isCurrent).map(({ pendingMark, observed }) => {
    const { epoch = 0, stale } = observed?.lineage ?? {};
    if (pendingMark?.supersedes !== undefined) {
      return pendingMark.epoch;
    }
    return stale === undefined ? epoch : 0;
  });
  return Math.max(set.term, ...epochs);
}

/** Services that share the volumes get the highest protection that one of them asks for. */
function settingsOf(services: readonly Service[]): Partial<VolumeSet> {
  if (services.length === 0) {
    return {};
  }
  const all = services.filter(wantsSet).map(({ spec }) => replicationSettingsOf(spec.labels));
  const sizes = all.flatMap(({ sizeBytes }) => sizeBytes ?? []);
  return {
    standbysWanted: Math.max(0, ...all.map(({ standbys }) => standbys)),
    maxLagMs: Math.min(...services.map(({ spec }) => replicationSettingsOf(spec.labels).maxLagMs)),
    sizeBytes: sizes.length === 0 ? undefined : Math.max(...sizes),
  };
}

export const isWanted = ({ standbysWanted, sizeBytes }: VolumeSet): boolean =>
  standbysWanted > 0 || sizeBytes !== undefined;
