import { holdReason, livenessReason, type Reader } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { failedCheck } from './conditions.ts';
import type { Finding } from './finding.ts';

const NETWORK_VOLUMES_HINT =
  'failover: the single writer of a network or plugin volume is replaced while it may still run; to make it wait for its node, run "swarm update --network-volume-failover=false"';

/** Reports held and disconnected nodes. In an upgraded cluster, recommends the default of new ones until a user chooses. */
export async function checkFailover(
  { client }: Pick<Connection, 'client'>,
  reader: Reader,
): Promise<Finding[]> {
  const [{ failover, failoverOverrides }, { items }] = await Promise.all([
    client.call('getCluster', {}),
    client.call('listNodes', {}),
  ]);
  const disconnected = items.filter(({ status }) => status.state === 'disconnected');
  const reasons = [holdReason(items), ...disconnected.map((node) => livenessReason(node, failover))];
  const isUndecided = failover !== undefined && failoverOverrides?.networkVolumes === undefined;
  return [
    ...reasons.flatMap((reason) => (reason === undefined ? [] : failedCheck('failover', reason, reader))),
    ...(isUndecided ? [{ isOk: true, isHint: true, text: NETWORK_VOLUMES_HINT }] : []),
  ];
}
