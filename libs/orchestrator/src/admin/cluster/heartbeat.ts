import { SwarmError } from '@skep/kernel';
import type { Heartbeat } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

/** @throws SwarmError `not_found`. */
export function requireHeartbeat(tx: ReadTx): Heartbeat {
  const { heartbeat } = requireCluster(tx);
  if (heartbeat === undefined) {
    throw new SwarmError('not_found', 'no heartbeat URL is set; set one with "swarm heartbeat set"');
  }
  return heartbeat;
}

export function setHeartbeat(tx: WriteTx, heartbeat: Heartbeat): Heartbeat {
  const cluster = requireCluster(tx);
  tx.update('cluster', { ...cluster, heartbeat, changedFrom: changedFromOf(cluster) });
  return heartbeat;
}

/** @throws SwarmError `not_found`. */
export function removeHeartbeat(tx: WriteTx): Heartbeat {
  const removed = requireHeartbeat(tx);
  const { heartbeat: _removed, ...cluster } = requireCluster(tx);
  tx.update('cluster', { ...cluster, changedFrom: changedFromOf(cluster) });
  return removed;
}
