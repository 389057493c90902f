// Lookups and small writes that all decisions about volume sets share.
import {
  volumeIdOf,
  type Service,
  type Standby,
  type Volume,
  type VolumeSet,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { isNodeReachable } from '../../core/tasks/slot.ts';
import { problemOf } from '../copies/copy-problems.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';

/** The last complete snapshot on a standby. */
export interface ReportedSnapshot {
  readonly volumes: readonly string[];
  readonly term: number;
  readonly atMs: number;
  /** An upper bound, as of now. */
  readonly ageMs: number;
}

/** What a node reports about one set. */
export interface SetReport {
  readonly setId: string;
  readonly revision: number;
  readonly role: 'primary' | 'standby';
  readonly snapshot?: ReportedSnapshot | undefined;
  /** The age of the snapshot when the node reported it. */
  readonly lagMs?: number | undefined;
  readonly receivedBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
  readonly freeBytes?: number | undefined;
  readonly error?: string | undefined;
}

/** By node ID. A node is absent until it has reported to this leader in its current session. */
export type SetReports = ReadonlyMap<string, readonly SetReport[]>;

export const reportOf = (reports: SetReports, { id }: VolumeSet, nodeId = ''): SetReport | undefined =>
  reports.get(nodeId)?.find(({ setId }) => setId === id);

/** Returns the set whose primary has this copy. */
export const setOf = (tx: ReadTx, { name, nodeId }: Pick<Volume, 'name' | 'nodeId'>): VolumeSet | undefined =>
  tx.list('volumeSet').find(({ primaryId, volumes }) => primaryId === nodeId && volumes.includes(name));

export const hasStandbys = (tx: ReadTx, copy: Volume): boolean => (setOf(tx, copy)?.standbysWanted ?? 0) > 0;

/** The records of the set's volumes on a node. */
export const copiesOfSet = (tx: ReadTx, set: VolumeSet, nodeId = set.primaryId): Volume[] =>
  nodeId === undefined ? [] : set.volumes.flatMap((name) => tx.get('volume', volumeIdOf(nodeId, name)) ?? []);

export const isMember = ({ id }: VolumeSet, { observed }: Volume): boolean => observed?.setId === id;

export const servicesOfSet = (index: VolumeIndex, set: VolumeSet): Service[] => [
  ...new Set(copiesOfSet(index.tx, set).flatMap((copy) => index.boundServices(copy))),
];

export const isPrimaryReachable = (tx: ReadTx, { primaryId = '' }: VolumeSet): boolean =>
  isNodeReachable(tx.get('node', primaryId));

/** Whether the primary is reachable, and has confirmed that it has the current data. Only then may standbys follow it. */
export function isPrimaryHealthy(index: VolumeIndex, set: VolumeSet): boolean {
  const copies = copiesOfSet(index.tx, set);
  const isConfirmed = (copy: Volume): boolean =>
    (copy.stale ?? copy.pendingMark ?? copy.expectedDataId ?? problemOf(index, copy)) === undefined;
  return (
    isPrimaryReachable(index.tx, set) &&
    copies.some((copy) => isMember(set, copy)) &&
    copies.every(isConfirmed)
  );
}

/** Returns the active transfer that changes a volume of the set on its primary. */
export const transferOfSet = (index: VolumeIndex, set: VolumeSet): VolumeTransfer | undefined =>
  index
    .activeTransfers()
    .find(
      (transfer) =>
        transfer.set?.id === set.id ||
        ([transfer.fromNodeId, transfer.toNodeId].includes(set.primaryId ?? '') &&
          transfer.volumes.some(({ name }) => set.volumes.includes(name))),
    );

export const activeStandbys = ({ standbys }: VolumeSet): Standby[] =>
  standbys.filter(({ state }) => state !== 'removing');

/** Revisions follow the time, so they also exceed those that a restored cluster state has forgotten. */
export const nextRevision = (tx: WriteTx, ...known: readonly number[]): number =>
  Math.max(Math.floor(tx.nowMs), Math.max(0, ...known) + 1);

export const hasAllVolumes = (set: VolumeSet, snapshot: ReportedSnapshot | undefined): boolean =>
  snapshot !== undefined && set.volumes.every((name) => snapshot.volumes.includes(name));

// oxlint-disable-next-line no-restricted-globals -- It formats the given time, and reads no clock.
export const formatStateTime = (atMs: number): string => new Date(atMs).toISOString();
