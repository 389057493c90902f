import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

/** Returns a hint for upgraded clusters, whose published ports stay closed on IPv6 until an administrator decides. */
export async function checkIpv6Ports({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const { publishIpv6 } = await client.call('getCluster', {});
  const text =
    'network: published ports are open only on IPv4; to open them on IPv6 too, check your IPv6 firewall rules and run "swarm update --publish-ipv6=true"';
  return publishIpv6 === undefined ? [{ isOk: true, isHint: true, text }] : [];
}
