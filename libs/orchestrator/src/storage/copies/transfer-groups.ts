// Transfers with one group ID switch together, so that no task runs on a mix of old and new data.
import { isTransferActive, type VolumeTransfer } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Returns the transfers of a stack restore or a stack move. */
export const transfersOf = (tx: ReadTx, { id }: { readonly id: string }): VolumeTransfer[] =>
  tx.list('volumeTransfer').filter(({ groupId }) => groupId === id);

/** The other transfers of the group. */
export function siblingsOf(tx: ReadTx, { id, groupId }: VolumeTransfer): VolumeTransfer[] {
  return groupId === undefined ? [] : transfersOf(tx, { id: groupId }).filter((other) => other.id !== id);
}

/** Whether the rest of the group has its data on the target nodes. */
export const areSiblingsStaged = (tx: ReadTx, transfer: VolumeTransfer): boolean =>
  siblingsOf(tx, transfer).every(({ phase, isStaged }) => phase !== 'copying' || isStaged === true);

/** Why a transfer must fail with its group. */
export function groupFailureOf(tx: ReadTx, transfer: VolumeTransfer): string | undefined {
  const ended = siblingsOf(tx, transfer).find(
    (other) => !isTransferActive(other) && other.phase !== 'completed',
  );
  const names = ended?.volumes.map(({ name }) => name).join(', ');
  return names === undefined || transfer.phase === 'switching'
    ? undefined
    : `the ${transfer.backup === undefined ? 'copy' : 'restore'} of ${names} did not complete: ${ended?.error ?? 'cancelled by a user'}`;
}
