import type { ClusterNetworkState } from './state.ts';

const DELAY_MS = { min: 200, max: 10_000 } as const;
const OBJECTS_PER_MS = 10;

/**
 * How long a changed state of the cluster waits until it is written: a large one is written less often. By its size, not by
 * how long the last writing took: on a busy host that is long for any, and a crash would bring back a state of seconds ago.
 */
export function writeDelayMs({ peers, services, endpoints }: ClusterNetworkState): number {
  const objects = peers.length + services.length + endpoints.length;
  return Math.min(Math.max(objects / OBJECTS_PER_MS, DELAY_MS.min), DELAY_MS.max);
}
