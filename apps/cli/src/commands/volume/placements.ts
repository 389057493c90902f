import type {
  Client,
  ResponseOf,
  ServiceView,
  VolumePlacementView,
  VolumeTransferView,
} from '@skep/contract';
import { defined } from '@skep/kernel';
import { isPromotable } from '@skep/reasons';

import { note } from '../../terminal/output.ts';

export type Placements = ResponseOf<'listVolumePlacements'>;

/** Bounds the delay that a warning adds to its command. */
export const WARNING_TIMEOUT_MS = 5000;

/** Returns all volume records. */
export function readPlacements(client: Client, signal?: AbortSignal): Promise<Placements> {
  return client.call('listVolumePlacements', defined({ signal }));
}

/**
 * Returns the existing services that are bound to a copy. `isMovable` excludes global services, which have a copy on
 * each node.
 */
export function boundServices({ users }: Pick<VolumePlacementView, 'users'>, isMovable = false): string[] {
  const bound = users.filter(({ serviceId, slot }) => serviceId !== undefined && (!isMovable || slot > 0));
  return [...new Set(bound.map(({ service }) => service))];
}

export function isNodeLost({ nodeState }: { readonly nodeState?: string | undefined }): boolean {
  return nodeState === 'down' || nodeState === 'removed';
}

/** Returns the nodes whose standby of a copy can be promoted. */
export function promotableNodes({
  standbys = [],
}: Pick<VolumePlacementView, 'standbys'>): VolumeTransferView['to'][] {
  return standbys.filter(isPromotable);
}

/** Returns `volume data on h2` or `data directory /srv/data on h2`. */
export function copyTitle({ type, name, node }: Pick<VolumePlacementView, 'type' | 'name' | 'node'>): string {
  return `${type === 'directory' ? 'data directory' : 'volume'} ${name} on ${node}`;
}

/** Reports the data that removed services leave behind. The removal has succeeded, so errors are ignored. */
export async function noteRemainingVolumes(client: Client, removed: readonly ServiceView[]): Promise<void> {
  if (!removed.some(({ spec }) => spec.task.container.mounts !== undefined)) {
    return;
  }
  const names = new Set(removed.map(({ spec }) => spec.name));
  const placements = await readPlacements(client, AbortSignal.timeout(WARNING_TIMEOUT_MS)).catch(
    () => undefined,
  );
  const remaining = (placements?.items ?? []).filter(({ users }) =>
    users.some(({ service }) => names.has(service)),
  );
  if (remaining.length === 0) {
    return;
  }
  note('This data remains. A service with the same name uses it again:');
  remaining.forEach((copy) => note(`  ${copyTitle(copy)}`));
  if (remaining.some(({ type }) => type === 'volume')) {
    note('To delete a volume: swarm volume rm NAME --node NODE');
  }
}
