import { SwarmError } from '@skep/kernel';
import type { StackRestore, VolumeTransfer } from '@skep/model';
import type { ReadTx } from '@skep/store';

const restoresOf = (tx: ReadTx, stack: string | undefined): StackRestore[] =>
  tx.list('stackRestore').filter((restore) => restore.stack === stack);

/** Returns the latest restore into a stack. It replaces the record of the previous one. */
export const restoreOf = (tx: ReadTx, stack: string | undefined): StackRestore | undefined =>
  restoresOf(tx, stack).find(isRestoreActive) ?? restoresOf(tx, stack)[0];

export const isRestoreActive = ({ endedAtMs }: StackRestore): boolean => endedAtMs === undefined;

const isBeingRestored = (tx: ReadTx, stack: string): boolean => restoresOf(tx, stack).some(isRestoreActive);

/** Only a user may deploy a commit over restored data. */
export const isGitSyncPaused = (tx: ReadTx, stack: string): boolean =>
  isBeingRestored(tx, stack) || tx.byName('stack', stack)?.restoredFrom !== undefined;

export const transfersOf = (tx: ReadTx, { id }: StackRestore): VolumeTransfer[] =>
  tx.list('volumeTransfer').filter(({ groupId }) => groupId === id);

/** Returns the restore because of which no task of a stack may run. */
export function holdingRestore(tx: ReadTx, stack: string | undefined): StackRestore | undefined {
  return restoresOf(tx, stack).find(
    ({ phase, isPartial }) => phase === 'stopping' || phase === 'switching' || isPartial === true,
  );
}

/** Whether a transfer must not replace data yet, because its stack has not stopped. */
export function awaitsStackStop(tx: ReadTx, { groupId = '' }: VolumeTransfer): boolean {
  return (tx.get('stackRestore', groupId)?.phase ?? 'switching') !== 'switching';
}

/** @throws SwarmError `failed_precondition` during a restore into the stack. */
export function assertNotBeingRestored(tx: ReadTx, stack: string): void {
  if (isBeingRestored(tx, stack)) {
    throw new SwarmError(
      'failed_precondition',
      `stack ${stack} is being restored from a backup; wait with "swarm stack restore ${stack} --status", or use --cancel`,
    );
  }
}

/** @throws SwarmError `failed_precondition` while a restore holds the stack. */
export function assertNotHeld(tx: ReadTx, stack: string | undefined): void {
  const restore = holdingRestore(tx, stack);
  if (restore !== undefined) {
    assertNotBeingRestored(tx, restore.stack);
    throw new SwarmError('failed_precondition', partialRestoreMessage(restore));
  }
}

export function partialRestoreMessage({ stack, sourceStack, backup }: StackRestore): string {
  const target = stack === sourceStack ? stack : `${sourceStack} --as ${stack}`;
  return `stack ${stack} stays stopped, because its data may be partly restored; run "swarm stack restore ${target} --from ${backup}" again, or accept the data with "swarm stack restore ${stack} --abandon"`;
}
