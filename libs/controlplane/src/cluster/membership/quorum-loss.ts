import { nodeName, type QuorumLoss } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { ControlPlaneStatus } from './manager-list.ts';

/** Describes the voters as a manager without a leader sees them. Their stored reachability is outdated then. */
export function observeQuorumLoss(
  tx: ReadTx,
  { nodeId, managers }: Pick<ControlPlaneStatus, 'nodeId' | 'managers'>,
  sinceMs: number,
): QuorumLoss {
  const nameOf = (id: string): string => {
    const node = tx.get('node', id);
    return node === undefined ? id : nodeName(node);
  };
  const voters = managers.filter(({ isLearner }) => isLearner !== true);
  const lost = voters.filter(({ isConnected }) => isConnected === false);
  return {
    sinceMs,
    observer: nameOf(nodeId),
    managers: voters.length,
    reachable: voters.filter((voter) => voter.nodeId === nodeId || voter.isConnected === true).length,
    unreachable: lost.map((voter) => nameOf(voter.nodeId)).sort(),
  };
}

/** Returns the last time at which the stored state is known to have been current, for a manager that has just started. */
export function lastChangeMs(tx: ReadTx): number | undefined {
  const objects = [...tx.list('node'), ...tx.list('service'), ...tx.list('task')];
  const clusterMs = tx.cluster()?.updatedAtMs;
  return clusterMs === undefined
    ? undefined
    : objects.reduce((latestMs, { updatedAtMs }) => Math.max(latestMs, updatedAtMs), clusterMs);
}
