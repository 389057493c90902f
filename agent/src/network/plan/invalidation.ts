import { isDeepEqual } from '@skep/kernel';

import { hasEncryptedLinks } from '../state/active-overlays.ts';
import type { DirectoryChanges } from '../state/service-directory.ts';
import { localStateOf, type PlanContext } from './plan-context.ts';

/** The parts that must be planned again, by ID. */
export interface StaleParts {
  readonly isHost: boolean;
  readonly isPeers: boolean;
  readonly overlays: ReadonlySet<string>;
  readonly containers: ReadonlySet<string>;
  readonly endpoints: ReadonlySet<string>;
  readonly services: ReadonlySet<string>;
}

const NONE: ReadonlySet<string> = new Set();

/** Returns the parts that depend on what has changed. Adds to the sets of `changes`. */
export function staleParts(
  before: PlanContext | undefined,
  now: PlanContext,
  { endpoints, services }: DirectoryChanges,
): StaleParts {
  const { directory } = now.input;
  services.forEach((id) => addIds(endpoints, directory.endpointsBy.service.get(id)));
  if (before === now) {
    return { isHost: false, isPeers: false, overlays: NONE, containers: NONE, endpoints, services };
  }
  if (before === undefined || !isDeepEqual(basisOf(before), basisOf(now))) {
    return {
      isHost: true,
      isPeers: true,
      overlays: keysOf(before?.overlays, now.overlays),
      containers: keysOf(before?.containers, now.containers),
      endpoints: keysOf(endpoints, directory.endpoints),
      services: keysOf(services, directory.services),
    };
  }
  const overlays = changedKeys(before.overlays, now.overlays, (sides) => [
    sides?.length,
    sides?.[0]?.network,
  ]);
  for (const id of overlays) {
    addIds(endpoints, directory.endpointsBy.network.get(id));
    addIds(services, directory.servicesBy.network.get(id));
  }
  changedNodes(before, now).forEach((id) => addIds(endpoints, directory.endpointsBy.node.get(id)));
  const local = directory.endpointsBy.node.get(now.input.cluster?.self.nodeId ?? '');
  addIds(
    endpoints,
    local.filter((one) => !isDeepEqual(localStateOf(one, before), localStateOf(one, now))),
  );
  // Whether a held port is a conflict depends on the containers.
  if (before.input.host.heldPorts.size + now.input.host.heldPorts.size > 0) {
    addIds(services, directory.publishing);
  }
  const isPeers =
    before.peers !== now.peers || !isSameMap(before.input.host.nodeIndexes, now.input.host.nodeIndexes);
  return {
    isHost: isPeers || overlays.size > 0 || !isDeepEqual(before.input.localNetworks, now.input.localNetworks),
    isPeers,
    overlays,
    containers: staleContainers(before, now, overlays),
    endpoints,
    services,
  };
}

/** Returns the facts on which any part may depend. They rarely change. */
function basisOf({ input: { naming, host, cluster }, ingress }: PlanContext): unknown {
  const { nodeIndexes: _indexes, heldPorts: _held, heldIpv6Ports: _held6, ...facts } = host;
  return [naming, facts, cluster?.self, cluster?.portSettings, ingress?.network, hasEncryptedLinks(cluster)];
}

function changedNodes({ peers: before }: PlanContext, { peers: now }: PlanContext): ReadonlySet<string> {
  return before === now ? NONE : changedKeys(before.all, now.all);
}

function staleContainers(before: PlanContext, now: PlanContext, overlays: ReadonlySet<string>): Set<string> {
  const byId = ({ input }: PlanContext): Map<string, unknown> =>
    new Map(input.localNetworks.map((network) => [network.id, network]));
  const networks = keysOf(
    changedKeys(before.networks, now.networks),
    changedKeys(byId(before), byId(now)),
    overlays,
  );
  const stale = changedKeys(before.containers, now.containers);
  for (const { containerId, attachments } of networks.size === 0 ? [] : now.containers.values()) {
    if (attachments.some(({ networkId }) => networks.has(networkId))) {
      stale.add(containerId);
    }
  }
  return stale;
}

function addIds(ids: Set<string>, objects: readonly { readonly id: string }[]): void {
  objects.forEach(({ id }) => ids.add(id));
}

function keysOf(...tables: readonly ({ keys(): Iterable<string> } | undefined)[]): Set<string> {
  return new Set(tables.flatMap((table) => [...(table?.keys() ?? [])]));
}

function changedKeys<V>(
  before: ReadonlyMap<string, V>,
  now: ReadonlyMap<string, V>,
  compared: (value: V | undefined) => unknown = (value) => value,
): Set<string> {
  const keys = [...keysOf(before, now)];
  return new Set(keys.filter((key) => !isDeepEqual(compared(before.get(key)), compared(now.get(key)))));
}

function isSameMap(a: ReadonlyMap<string, number>, b: ReadonlyMap<string, number>): boolean {
  return a === b || changedKeys(a, b).size === 0;
}
