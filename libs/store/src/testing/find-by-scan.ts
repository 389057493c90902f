import { indexesOf } from '../index-keys.ts';
import type { Kind, ObjectOf } from '../objects.ts';

/** Implements `ReadTx.find` for a fake transaction that can only list its objects. */
export function findByScan(
  list: (kind: Kind) => readonly unknown[],
): (kind: Kind, index: string, key?: string) => unknown[] {
  return (kind, index, key = '') => {
    const keysOf = new Map(indexesOf(kind)).get(index);
    return list(kind).filter((object) => [keysOf?.(object as ObjectOf[Kind])].flat().includes(key));
  };
}
