import type { StackRestore } from '@skep/model';
import type { ReadTx } from '@skep/store';

const restoresOf = (tx: ReadTx, stack: string | undefined): StackRestore[] =>
  tx.list('stackRestore').filter((restore) => restore.stack === stack);

/** Returns the latest restore into a stack. It replaces the record of the previous one. */
export const restoreOf = (tx: ReadTx, stack: string | undefined): StackRestore | undefined =>
  restoresOf(tx, stack).find(isRestoreActive) ?? restoresOf(tx, stack)[0];

export const isRestoreActive = ({ endedAtMs }: StackRestore): boolean => endedAtMs === undefined;

export const isBeingRestored = (tx: ReadTx, stack: string): boolean =>
  restoresOf(tx, stack).some(isRestoreActive);

/** Returns the restore because of which no task of a stack may run. */
export function holdingRestore(tx: ReadTx, stack: string | undefined): StackRestore | undefined {
  return restoresOf(tx, stack).find(
    ({ phase, isPartial }) => phase === 'stopping' || phase === 'switching' || isPartial === true,
  );
}

export function partialRestoreMessage({ stack, sourceStack, backup }: StackRestore): string {
  const target = stack === sourceStack ? stack : `${sourceStack} --as ${stack}`;
  return `stack ${stack} stays stopped, because its data may be partly restored; run "swarm stack restore ${target} --from ${backup}" again, or accept the data with "swarm stack restore ${stack} --abandon"`;
}
