import type { SkippedVolume, VolumePlacementView, VolumeTransferView } from '@skep/contract';
import { defined } from '@skep/kernel';
import { generationOf, isDataDirectory, type Volume, type VolumeTransfer } from '@skep/model';
import {
  VolumeIndex,
  activeStandbys,
  copyNodeState,
  lastNodeName,
  newestBackupsOf,
  overlappingTransfer,
  isOnlyCopy,
  problemOf,
  recordedBackups,
  repinWarnings,
  restoreWarnings,
  servicesOfTransfer,
  setOf,
  type BackedUpVolume,
} from '@skep/orchestrator';
import type { StartedTransfers } from '@skep/orchestrator/features/volumes/volume-transfer';
import type { ReadTx } from '@skep/store';

export const nodeFields = (tx: ReadTx, nodeId: string): VolumeTransferView['to'] => ({
  nodeId,
  node: lastNodeName(tx, nodeId),
});

function lastBackupOf(index: VolumeIndex, copy: Volume): VolumePlacementView['lastBackup'] {
  const [newest] = newestBackupsOf(index, copy, recordedBackups(index.tx, copy.name));
  return (
    newest &&
    defined({
      name: newest.backup,
      atMs: newest.atMs,
      generation: newest.clock && generationOf(newest.clock),
    })
  );
}

function dataOf({
  name,
  observed,
  users = [],
}: Volume): Pick<VolumePlacementView, 'dataId' | 'generation' | 'owner' | 'hasData'> {
  if (observed?.lineage === undefined) {
    // Without a lineage, `hasData` of a directory describes the time before its first use.
    return { hasData: isDataDirectory(name) && users.length > 0 ? undefined : observed?.hasData };
  }
  const { dataId, clock, owner } = observed.lineage;
  return { dataId, generation: generationOf(clock), owner, hasData: observed.hasData };
}

function replicationOf(
  tx: ReadTx,
  copy: Volume,
): Pick<VolumePlacementView, 'setId' | 'standbys' | 'divergedFrom'> {
  const set = setOf(tx, copy);
  const isReplicated = set !== undefined && set.standbysWanted > 0;
  return {
    setId: set?.id,
    standbys: isReplicated
      ? activeStandbys(set).map(({ nodeId, state }) => ({ ...nodeFields(tx, nodeId), state }))
      : undefined,
    divergedFrom: copy.observed?.divergedFrom,
  };
}

export function toPlacementView(index: VolumeIndex, copy: Volume): VolumePlacementView {
  const { name, nodeId, nodeName, observed, stale } = copy;
  const nodeState = copyNodeState(index.tx, copy);
  const bound = new Map(index.boundServices(copy).map(({ id, spec }) => [spec.name, id]));
  const isLost = nodeState === 'down' || nodeState === 'removed';
  const used = bound.size === 0 ? 'unused' : isLost ? 'unavailable' : 'bound';
  const volumes = [{ name, sourceName: name }];
  return defined<VolumePlacementView>({
    name,
    type: isDataDirectory(name) ? 'directory' : 'volume',
    nodeId,
    node: nodeName,
    nodeState,
    storage: observed?.storage ?? 'local',
    state: stale === undefined ? used : 'stale',
    stale,
    ...dataOf(copy),
    ...replicationOf(index.tx, copy),
    problem: problemOf(index, copy),
    isOnlyCopy: isOnlyCopy(index, copy),
    users: (copy.users ?? []).map((user) => defined({ ...user, serviceId: bound.get(user.service) })),
    transferId: overlappingTransfer(index.activeTransfers(), { volumes, fromNodeId: nodeId })?.id,
    lastBackup: lastBackupOf(index, copy),
  });
}

export function toTransferView(
  index: VolumeIndex,
  transfer: VolumeTransfer,
  progress: Pick<VolumeTransferView, 'bytes' | 'totalBytes'> = { bytes: 0 },
): VolumeTransferView {
  const { id, backup, fromNodeId, toNodeId, phase, isCancelRequested, error } = transfer;
  return defined<VolumeTransferView>({
    id,
    type: backup === undefined ? 'move' : 'restore',
    set: transfer.set,
    volumes: transfer.volumes.map(({ name }) => name),
    from: fromNodeId === undefined ? undefined : nodeFields(index.tx, fromNodeId),
    to: nodeFields(index.tx, toNodeId),
    backup: backup?.name,
    services: servicesOfTransfer(index, transfer),
    phase,
    isCancelRequested,
    ...progress,
    error,
    createdAtMs: transfer.createdAtMs,
    stoppedAtMs: transfer.stoppedAtMs,
    endedAtMs: transfer.endedAtMs,
  });
}

const warningsOf = (
  index: VolumeIndex,
  transfer: VolumeTransfer,
  backups: readonly BackedUpVolume[],
): string[] => [...restoreWarnings(index, transfer, backups), ...repinWarnings(index, transfer)];

/** The response to a request that started one transfer. */
export function transferResponse(
  tx: ReadTx,
  transfer: VolumeTransfer,
  backups: readonly BackedUpVolume[] = [],
): { readonly item: VolumeTransferView; readonly warnings: string[] } {
  const index = new VolumeIndex(tx);
  return { item: toTransferView(index, transfer), warnings: warningsOf(index, transfer, backups) };
}

/** The response to a request for many volumes. */
export function startedResponse(
  tx: ReadTx,
  { transfers, skipped }: StartedTransfers,
  backups: readonly BackedUpVolume[] = [],
): { readonly items: VolumeTransferView[]; readonly skipped: SkippedVolume[]; readonly warnings: string[] } {
  const index = new VolumeIndex(tx);
  return {
    items: transfers.map((transfer) => toTransferView(index, transfer)),
    skipped: skipped.map(({ copy, reason }) => ({
      volume: copy.name,
      nodeId: copy.nodeId,
      node: copy.nodeName,
      reason,
    })),
    warnings: transfers.flatMap((transfer) => warningsOf(index, transfer, backups)),
  };
}
