import type { StackMove, VolumeTransfer } from '@skep/model';
import type { ReadTx } from '@skep/store';

export const isMoveActive = ({ endedAtMs }: StackMove): boolean => endedAtMs === undefined;

/** Returns the latest move of a stack. It replaces the record of the previous one. */
export const moveOf = (tx: ReadTx, stack: string): StackMove | undefined =>
  tx.list('stackMove').find((move) => move.stack === stack);

/** Returns the active move from or to a stack. */
export function activeMoveOf(tx: ReadTx, stack = ''): StackMove | undefined {
  const isNamed = (name: string): boolean => name.toLowerCase() === stack.toLowerCase();
  return tx.list('stackMove').find((move) => isMoveActive(move) && [move.stack, move.target].some(isNamed));
}

/** Whether a transfer has made a copy that its move has yet to put into use. Nothing else may change that copy. */
export const isAwaitingMove = (tx: ReadTx, { phase, groupId = '' }: VolumeTransfer): boolean =>
  phase === 'completed' && tx.get('stackMove', groupId)?.phase === 'switching';
