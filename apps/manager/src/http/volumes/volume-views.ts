import type { SkippedVolume, VolumePlacementView, VolumeTransferView } from '@skep/contract';
import { defined } from '@skep/kernel';
import { isDataDirectory, type Volume, type VolumeTransfer } from '@skep/model';
import {
  VolumeIndex,
  copyNodeState,
  lastNodeName,
  overlappingTransfer,
  repinWarnings,
  servicesOfTransfer,
} from '@skep/orchestrator';
import type { StartedTransfers } from '@skep/orchestrator/control/volumes/volume-transfer';
import type { ReadTx } from '@skep/store';

type LastBackup = NonNullable<VolumePlacementView['lastBackup']>;

/** The newest backup of each volume, by `<node>/<name>` as backups name them. */
export function lastBackups(tx: ReadTx): ReadonlyMap<string, LastBackup> {
  const newest = new Map<string, LastBackup>();
  for (const { name, endedAtMs, volumes = [] } of tx
    .list('backup')
    .sort((a, b) => (a.name < b.name ? -1 : 1))) {
    for (const volume of volumes.filter(({ error }) => error === undefined)) {
      newest.set(`${volume.node}/${volume.name}`, { name, atMs: endedAtMs });
    }
  }
  return newest;
}

export function toPlacementView(
  index: VolumeIndex,
  copy: Volume,
  backups: ReadonlyMap<string, LastBackup>,
): VolumePlacementView {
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
    // A directory is only examined before its first use.
    hasData: isDataDirectory(name) && bound.size > 0 ? undefined : observed?.hasData,
    users: (copy.users ?? []).map((user) => defined({ ...user, serviceId: bound.get(user.service) })),
    transferId: overlappingTransfer(index.activeTransfers(), { volumes, fromNodeId: nodeId })?.id,
    lastBackup: backups.get(`${nodeId}/${name}`) ?? backups.get(`${nodeName}/${name}`),
  });
}

export function toTransferView(
  index: VolumeIndex,
  transfer: VolumeTransfer,
  progress: Pick<VolumeTransferView, 'bytes' | 'totalBytes'> = { bytes: 0 },
): VolumeTransferView {
  const { id, backup, fromNodeId, toNodeId, phase, isCancelRequested, error } = transfer;
  const nodeOf = (nodeId: string): VolumeTransferView['to'] => ({
    nodeId,
    node: lastNodeName(index.tx, nodeId),
  });
  return defined<VolumeTransferView>({
    id,
    type: backup === undefined ? 'move' : 'restore',
    volumes: transfer.volumes.map(({ name }) => name),
    from: fromNodeId === undefined ? undefined : nodeOf(fromNodeId),
    to: nodeOf(toNodeId),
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

/** The response to a request that started one transfer. */
export function transferResponse(
  tx: ReadTx,
  transfer: VolumeTransfer,
): { readonly item: VolumeTransferView; readonly warnings: string[] } {
  const index = new VolumeIndex(tx);
  return { item: toTransferView(index, transfer), warnings: repinWarnings(index, transfer) };
}

/** The response to a request for many volumes. */
export function startedResponse(
  tx: ReadTx,
  { transfers, skipped }: StartedTransfers,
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
    warnings: transfers.flatMap((transfer) => repinWarnings(index, transfer)),
  };
}
