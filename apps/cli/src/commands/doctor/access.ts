import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

/** Recommends masking when it is disabled, as in clusters created by 0.1.0 and 0.2.0. */
export async function checkMasking({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const { maskSensitiveValues } = await client.call('getCluster', {});
  const text =
    'access: viewers and operators can read environment values, command lines and config contents; run "swarm update --mask-sensitive-values=true"';
  return maskSensitiveValues === true ? [] : [{ isOk: true, isHint: true, text }];
}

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
