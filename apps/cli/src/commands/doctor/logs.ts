import { supports } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

/** Recommends a size limit for container logs in clusters that were created by 0.1.0 and 0.2.0. */
export async function checkLogLimit({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  if ((await client.call('getCluster', {})).logDriver !== undefined) {
    return [];
  }
  const { items } = await client.call('listNodes', {});
  const canSet = items.every((node) => node.manager === undefined || supports(node, 'logSettings'));
  const text =
    'logs: container logs have no size limit and can fill the disk; run "swarm update --log-opt max-size=20m --log-opt max-file=5"';
  return canSet ? [{ isOk: true, isHint: true, text }] : [];
}
