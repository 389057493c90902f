import type { connectSwarm } from './docker-api/swarm/swarm-api.ts';
import { isOrdered } from './supervise/manager/manager-upgrade.ts';
import type { Cluster } from './supervise/manager/restart-schedule.ts';
import type { SwarmMembership } from './supervise/membership/swarm-membership.ts';

/** Fetches the cluster state that decides when the local manager may restart. Rejects while there is no leader. */
export async function fetchCluster(
  swarm: ReturnType<typeof connectSwarm>,
  membership: Pick<SwarmMembership, 'info'>,
): Promise<Cluster> {
  const [nodes, cluster, upgrade, { nodeId }] = await Promise.all([
    swarm.call('listNodes').then(({ items }) => items),
    swarm.call('getCluster'),
    swarm.call('getUpgrade'),
    membership.info(),
  ]);
  return {
    self: nodeId,
    isLocked: cluster.spec.autoLockManagers,
    isOrdered: isOrdered(upgrade, nodeId),
    managers: nodes
      .filter((node) => node.manager !== undefined)
      .map((node) => ({
        nodeId: node.id,
        hostname: node.description?.hostname ?? node.id,
        isReachable: node.manager?.reachability === 'reachable',
      })),
  };
}
