import type { Node } from '@skep/model';
import { setUnknownLeases } from '@skep/orchestrator';
import { repeatCaRotationPhase } from '@skep/orchestrator/admin/cluster/ca-rotation';
import type { WriteTx } from '@skep/store';
import type { Logger } from 'pino';

import type { ControlPlane } from '../api/control-plane-api.ts';

/** Completes a forced new cluster once its only member leads: demotes the lost managers to workers. Idempotent. */
export async function finishForcedStart(
  manager: Pick<ControlPlane, 'nodeId' | 'view' | 'update'>,
  options: { readonly newId: () => string; readonly log: Logger },
): Promise<void> {
  const hasLost = manager.view((tx) =>
    tx.list('node').some(({ id, spec }) => id !== manager.nodeId && spec.role === 'manager'),
  );
  if (!hasLost) {
    return;
  }
  const { value } = await manager.update(
    {
      actor: { name: 'system', from: manager.nodeId, via: 'system' },
      requestId: options.newId(),
      audit: (names: string) => ({
        action: 'cluster.force-new',
        target: { kind: 'cluster' },
        detail: `removed managers: ${names}`,
      }),
    },
    (tx) => {
      repeatCaRotationPhase(tx, options);
      return demoteLostManagers(tx, manager.nodeId)
        .map(({ id, description }) => description?.hostname ?? id)
        .join(', ');
    },
  );
  options.log.warn(
    { givenUp: value },
    'forced a new cluster with this manager only; removed the other managers',
  );
}

/**
 * Demotes all other managers, which are no longer Raft members. Their hosts become workers when they reconnect, and can
 * then be promoted again.
 */
export function demoteLostManagers(tx: WriteTx, survivorId: string): readonly Node[] {
  const lost = tx.list('node').filter(({ id, spec }) => id !== survivorId && spec.role === 'manager');
  for (const { id, spec } of lost) {
    tx.patch('node', id, { manager: undefined, spec: { ...spec, role: 'worker' } });
  }
  // Their leader may have granted leases for tasks that this state does not have.
  setUnknownLeases(tx, true);
  return lost;
}
