import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

/** Returns a hint for upgraded clusters, whose services take over a port at once until an administrator decides. */
export async function checkPortTakeover({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const { portTakeoverDelayMs } = await client.call('getCluster', {});
  const text =
    'network: a service can take the port of a host process while that process restarts; to prevent it, run "swarm update --port-takeover-delay 2m"';
  return portTakeoverDelayMs === undefined ? [{ isOk: true, isHint: true, text }] : [];
}
