import type { Node } from '@skep/model';
import type { WriteTx } from '@skep/store';

/**
 * Demotes all other managers, which are no longer Raft members. Their hosts become workers when they reconnect, and can
 * then be promoted again.
 */
export function demoteLostManagers(tx: WriteTx, survivorId: string): readonly Node[] {
  const lost = tx.list('node').filter(({ id, spec }) => id !== survivorId && spec.role === 'manager');
  for (const { id, spec } of lost) {
    tx.patch('node', id, { manager: undefined, spec: { ...spec, role: 'worker' } });
  }
  return lost;
}
