import { SwarmError } from '@skep/kernel';
import { isDataDirectory, isTransferActive, type Preview, type PreviewSettings } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { transfersOf } from '../../volumes/transfer-groups.ts';
import type { ControlEnv } from '../env.ts';
import { newestStackBackup, type StackVolumeCopy } from '../stack-restore/choose-backup.ts';
import { restoreVolumes } from '../volumes/volume-restore.ts';
import { nameInPreview } from './preview-state.ts';

/** A preview that has run already keeps its data. After a failover, its stack can exist without `deployed`. */
export function needsSeed(tx: ReadTx, { id, seed, deployed }: Preview, settings: PreviewSettings): boolean {
  return seed === undefined
    ? settings.seed !== undefined && (deployed ?? tx.byName('stack', id)) === undefined
    : seed.phase !== 'ready';
}

/** Starts to restore the volumes of a stack's latest backup, under the names of a preview. @throws SwarmError. */
export function startSeed(
  tx: WriteTx,
  preview: Preview,
  { stack, copies }: { readonly stack: string; readonly copies: readonly StackVolumeCopy[] },
  env: ControlEnv,
): void {
  // A write that timed out may have been committed since the caller's check.
  if ((tx.get('preview', preview.id)?.seed ?? tx.byName('stack', preview.id)) !== undefined) {
    throw new SwarmError('cancelled', `preview ${preview.id} has already started`);
  }
  const backup = newestStackBackup(tx, stack, copies);
  const saved = copies.filter(
    (copy) => copy.backup === backup && copy.stack === stack && !isDataDirectory(copy.name),
  );
  if (saved.length === 0) {
    throw new SwarmError(
      'not_found',
      `${backup} has no volume of stack ${stack}; run "swarm stack backup ${stack}"`,
    );
  }
  // A preview has one replica, so one copy of each name is enough.
  const byName = new Map(saved.map((copy) => [nameInPreview(tx, preview, copy.name), copy]));
  const groupId = env.newId();
  restoreVolumes(tx, { copies, groupId, restores: [...byName].map(([name, copy]) => ({ name, copy })) }, env);
  tx.patch('preview', preview.id, { seed: { phase: 'restoring', groupId } });
}

/** Whether the volumes of a preview are restored. @throws SwarmError if that has failed. */
export function isSeedRestored(tx: ReadTx, groupId: string): boolean {
  const transfers = transfersOf(tx, { id: groupId });
  const ended = transfers.find((each) => !isTransferActive(each) && each.phase !== 'completed');
  if (ended !== undefined || transfers.length === 0) {
    throw new SwarmError('failed_precondition', `the restore failed: ${ended?.error ?? 'it was cancelled'}`);
  }
  return !transfers.some(isTransferActive);
}

/** Returns the restores of a preview that are still running. */
export const activeSeedTransfers = (tx: ReadTx, { seed }: Preview): string[] =>
  seed === undefined
    ? []
    : transfersOf(tx, { id: seed.groupId })
        .filter(isTransferActive)
        .map(({ id }) => id);
