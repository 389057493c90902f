import { DEFAULT_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

/** Returns a hint for upgraded clusters, which reserve nothing for Skep until an administrator decides. */
export async function checkSystemReserved({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const { systemReserved } = await client.call('getCluster', {});
  const { nanoCpus, memoryBytes } = DEFAULT_SYSTEM_RESERVED;
  const flags = `--system-reserved-cpu ${String(nanoCpus / 1e9)} --system-reserved-memory ${String(memoryBytes / 1024 ** 2)}m`;
  const text = `nodes: tasks can reserve all CPU and memory of a node; to keep some for Skep, run "swarm update ${flags}"`;
  return systemReserved === undefined ? [{ isOk: true, isHint: true, text }] : [];
}
