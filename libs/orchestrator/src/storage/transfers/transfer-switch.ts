// The effects of a transfer on the records of its copies. A move never leaves two copies that are current on their disks:
// the target starts as stale, the source becomes stale before the move completes, and only then the target becomes current.
import {
  isRenaming,
  mergeClocks,
  volumeIdOf,
  type DataClock,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { ensureCopy, handOver } from '../bindings/bindings.ts';
import { recordedBackups } from '../copies/copy-backups.ts';
import { hasUsers } from '../copies/copy-problems.ts';
import { NO_DOUBTS, markCopy, retireCopy } from '../copies/marks.ts';

const copiesOn = (tx: ReadTx, { volumes }: VolumeTransfer, nodeId = ''): Volume[] =>
  volumes.flatMap(({ name }) => tx.get('volume', volumeIdOf(nodeId, name)) ?? []);

export const movedCopies = (tx: ReadTx, transfer: VolumeTransfer): Volume[] =>
  transfer.backup === undefined &&
  transfer.fromNodeId !== transfer.toNodeId &&
  transfer.set?.kind !== 'failover'
    ? copiesOn(tx, transfer, transfer.fromNodeId)
    : [];

export function beginSwitch(tx: WriteTx, transfer: VolumeTransfer): void {
  const { kind } = transfer.set ?? {};
  // A conversion changes only where the files of a copy are stored.
  for (const { name, sourceName } of kind === 'convert' ? [] : transfer.volumes) {
    const source = tx.get(
      'volume',
      volumeIdOf(transfer.fromNodeId ?? '', isRenaming(transfer) ? sourceName : name),
    );
    if (source === undefined && kind !== 'failover') {
      continue;
    }
    const target = ensureCopy(tx, transfer.toNodeId, name);
    if (transfer.backup === undefined || !hasUsers(target)) {
      const stale = target.stale ?? { reason: 'incomplete', sinceMs: tx.nowMs };
      const { owner } = source?.observed?.lineage ?? {};
      markCopy(tx, tx.patch('volume', target.id, { stale, users: undefined }), {
        stale: stale.reason,
        owner,
      });
    }
  }
  movedCopies(tx, transfer).forEach((source) => markCopy(tx, source, { stale: 'moved' }));
}

/** Returns the data to the source. */
export function abortSwitch(tx: WriteTx, transfer: VolumeTransfer): void {
  movedCopies(tx, transfer).forEach((source) => markCopy(tx, source, { stale: source.stale?.reason }));
}

/** Moves the bindings from the source to the target. The source keeps its files. */
export function completeSwitch(tx: WriteTx, transfer: VolumeTransfer): void {
  const { volumes, backup, fromNodeId, toNodeId, set } = transfer;
  const isFailover = set?.kind === 'failover';
  for (const { name } of set?.kind === 'convert' ? [] : volumes) {
    const target = tx.patch('volume', ensureCopy(tx, toNodeId, name).id, { ...NO_DOUBTS, stale: undefined });
    const source = fromNodeId === undefined ? undefined : tx.get('volume', volumeIdOf(fromNodeId, name));
    if (source !== undefined) {
      handOver(tx, source, target);
      retireCopy(tx, source, backup === undefined && !isFailover ? 'moved' : 'replaced');
    }
    markCopy(tx, target, { supersedes: isFailover ? newestKnownClock(tx, source) : {} });
  }
}

/** A promoted standby also supersedes the states that it has not received, or they would make it look outdated. */
function newestKnownClock(tx: ReadTx, source: Volume | undefined): DataClock {
  const lineage = source?.observed?.lineage;
  const saved = recordedBackups(tx, source?.name ?? '').filter(({ dataId }) => dataId === lineage?.dataId);
  return mergeClocks([
    lineage?.clock ?? {},
    source?.outdatedBy ?? {},
    ...saved.map(({ clock = {} }) => clock),
  ]);
}

/** Keeps tasks off the volumes of a group that was restored only in part, until a user restores or selects them. */
export function holdUnrestored(tx: WriteTx, group: readonly VolumeTransfer[]): void {
  const unfinished = group.filter(({ phase }) => phase === 'failed' || phase === 'cancelled');
  if (group.some(({ phase }) => phase === 'completed')) {
    for (const copy of unfinished.flatMap((each) => copiesOn(tx, each, each.fromNodeId ?? each.toNodeId))) {
      tx.patch('volume', copy.id, { outdatedBy: copy.outdatedBy ?? {} });
    }
  }
}
