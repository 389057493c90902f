// What a restore or a move of a stack forbids while it runs.
import { SwarmError } from '@skep/kernel';
import type { StackMove, StackRestore, VolumeTransfer } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { activeMoveOf } from './find-move.ts';
import { holdingRestore, isBeingRestored, partialRestoreMessage } from './restore-hold.ts';

/** Returns the restore or move because of which no task of a stack may run. */
export function holderOf(tx: ReadTx, stack: string | undefined): StackRestore | StackMove | undefined {
  const move = activeMoveOf(tx, stack);
  return holdingRestore(tx, stack) ?? (move?.phase === 'copying' ? undefined : move);
}

/** Only a user may deploy a commit over restored data. */
export const isGitSyncPaused = (tx: ReadTx, stack: string): boolean =>
  isBeingRestored(tx, stack) ||
  activeMoveOf(tx, stack) !== undefined ||
  tx.byName('stack', stack)?.restoredFrom !== undefined ||
  tx.byName('stack', stack)?.isQuarantined === true;

/** Whether a transfer must not finish yet, because its stack has not stopped. */
export function awaitsStackStop(tx: ReadTx, { groupId = '' }: VolumeTransfer): boolean {
  const operation = tx.get('stackRestore', groupId) ?? tx.get('stackMove', groupId);
  return (operation?.phase ?? 'switching') !== 'switching';
}

/** @throws SwarmError `failed_precondition` during a restore or a move of the stack. */
export function assertNoStackOperation(tx: ReadTx, stack: string): void {
  if (isBeingRestored(tx, stack)) {
    throw new SwarmError(
      'failed_precondition',
      `stack ${stack} is being restored from a backup; wait with "swarm stack restore ${stack} --status", or use --cancel`,
    );
  }
  if (activeMoveOf(tx, stack) !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `stack ${stack} is being moved between projects; wait until the move has ended, or ask an administrator to cancel it`,
    );
  }
}

/** @throws SwarmError `failed_precondition` while a restore or a move holds the stack. */
export function assertNotHeld(tx: ReadTx, stack = ''): void {
  if (holderOf(tx, stack) !== undefined) {
    assertNoStackOperation(tx, stack);
  }
  const partial = holdingRestore(tx, stack);
  if (partial !== undefined) {
    throw new SwarmError('failed_precondition', partialRestoreMessage(partial));
  }
}
