import type { Connection } from '../connection/connection.ts';
import type { Finding } from './volume/doctor.ts';

/**
 * Returns a hint for upgraded clusters, where deployers without `host.network` can still use servers on loopback
 * addresses.
 */
export async function checkLoopback({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const { restrictLoopback, deployerPermissions } = await client.call('getCluster', {});
  if (restrictLoopback !== undefined || deployerPermissions?.includes('host.network') !== false) {
    return [];
  }
  const text =
    'access: deployers can use Git servers and registries on loopback addresses; to require host.network for that, run "swarm update --restrict-loopback=true"';
  return [{ isOk: true, isHint: true, text }];
}
