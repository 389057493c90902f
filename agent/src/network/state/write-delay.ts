import type { ClusterNetworkState } from './state.ts';

const DELAY_MS = { min: 200, max: 10_000 } as const;
const OBJECTS_PER_MS = 10;

/**
 * Returns the debounce for writing the cluster state, which grows with its size. It does not depend on the duration of
 * the last write: on a busy host that is always long, and a crash would restore a state that is seconds old.
 */
export function writeDelayMs({ peers, services, endpoints }: ClusterNetworkState): number {
  const objects = peers.length + services.length + endpoints.length;
  return Math.min(Math.max(objects / OBJECTS_PER_MS, DELAY_MS.min), DELAY_MS.max);
}
