/**
 * With this service label set to `true`, `tasks.NAME` and the slot names also resolve to tasks that are not healthy
 * yet, and reverse lookups return slot names. Load balancing is not affected.
 */
export const PEER_DISCOVERY_LABEL = 'skep.peer-discovery';

export function hasPeerDiscovery(spec: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}): boolean {
  return spec.labels?.[PEER_DISCOVERY_LABEL] === 'true';
}
