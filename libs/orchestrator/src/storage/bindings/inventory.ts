import {
  isDataDirectory,
  isNodeLocal,
  isTransferActive,
  volumeIdOf,
  type ObservedVolume,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { isGlobal, serviceClaims } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { hasUsers, isSuperseded } from '../copies/copy-problems.ts';
import { liveTasksOn } from '../copies/holds.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { observe } from './observe.ts';

/** How long a binding outlives its task if the node has never reported the volume. The report may be in flight. */
export const RESERVATION_MS = 5_000;

/** The volumes that one node has reported in its current session. */
export interface Inventory {
  readonly nodeId: string;
  readonly volumes: readonly (ObservedVolume & { readonly name: string })[];
  /** The transfers whose temporary files the node still has. */
  readonly transferIds: readonly string[];
  /** False when the node has more volumes than fit into a report. */
  readonly isComplete: boolean;
}

/** Reconciles volume records with the nodes' reports. Returns the nodes that may still report a missing volume. */
export function applyInventories(tx: WriteTx, inventories: readonly Inventory[]): string[] {
  const index = new VolumeIndex(tx);
  const byNode = new Map(inventories.map(({ nodeId }) => [nodeId, tx.find('volume', 'node', nodeId)]));
  const transfersTo = Map.groupBy(tx.list('volumeTransfer'), ({ toNodeId }) => toNodeId);
  const waiting = new Set<string>();
  for (const inventory of inventories) {
    const { nodeId, volumes, isComplete } = inventory;
    const transfers = transfersTo.get(nodeId) ?? [];
    const incoming = incomingVolumes(tx, inventory, transfers);
    for (const { name, ...observed } of volumes) {
      observe(tx, index, { name, nodeId, observed, isIncoming: incoming.has(name) });
    }
    const reported = new Set(volumes.map(({ name }) => name));
    const absent = (byNode.get(nodeId) ?? []).filter(
      // A node reports only the directories that it tracks. The others are results of a search.
      (copy) => !reported.has(copy.name) && (!isDataDirectory(copy.name) || wasTracked(index, copy)),
    );
    for (const copy of isComplete ? absent : []) {
      if (incoming.has(copy.name) || hasJustArrived(copy, transfers) || !dropAbsent(tx, index, copy)) {
        waiting.add(nodeId);
      }
    }
  }
  return [...waiting];
}

const wasTracked = (index: VolumeIndex, copy: Volume): boolean =>
  copy.observed?.lineage !== undefined &&
  (hasUsers(copy) || copy.stale !== undefined || index.servicesOf(copy.name).length === 0);

/** Returns the volumes that a transfer to the node may create or replace at about the time of this report. */
function incomingVolumes(
  tx: WriteTx,
  { nodeId, transferIds }: Inventory,
  transfers: readonly VolumeTransfer[],
): ReadonlySet<string> {
  const isIncoming = (transfer: VolumeTransfer, name: string): boolean => {
    const { id, stoppedAtMs = 0, endedAtMs = 0 } = transfer;
    // Reports arrive in order, so only one about an earlier copy can be mistaken for the removal of the new one.
    const hadCopy = (tx.get('volume', volumeIdOf(nodeId, name))?.createdAtMs ?? Infinity) < stoppedAtMs;
    return isTransferActive(transfer) || transferIds.includes(id) || (hadCopy && isRecent(tx, endedAtMs));
  };
  const names = transfers.flatMap((transfer) =>
    transfer.volumes.map(({ name }) => name).filter((name) => isIncoming(transfer, name)),
  );
  return new Set(names);
}

/**
 * Until its node has confirmed the result of a transfer, a report may be from before it, whatever the clock says.
 * After a restore of the cluster state, which empties the expected data ID, every report is newer than the transfer.
 */
function hasJustArrived(copy: Volume, transfers: readonly VolumeTransfer[]): boolean {
  const { supersedes, acceptsEmpty } = copy.pendingMark ?? {};
  return (
    supersedes !== undefined &&
    acceptsEmpty !== true &&
    copy.expectedDataId !== '' &&
    hasUsers(copy) &&
    transfers.some(
      ({ phase, volumes }) => phase === 'completed' && volumes.some(({ name }) => name === copy.name),
    )
  );
}

const isRecent = (tx: WriteTx, atMs: number): boolean => Math.abs(tx.nowMs - atMs) < RESERVATION_MS;

/** Removes the record of a volume that its node does not have. Returns false while the volume may still appear. */
function dropAbsent(tx: WriteTx, index: VolumeIndex, copy: Volume): boolean {
  const { name, nodeId, nodeName, observed } = copy;
  if (isSuperseded(copy) || (copy.expectedDataId !== undefined && hasUsers(copy))) {
    // The data may have moved since the state was saved, so the slots wait for it.
    if (copy.stale === undefined || observed?.missing !== 'absent') {
      tx.patch('volume', copy.id, {
        observed: { storage: 'local', copyId: '', ...observed, hasData: false, missing: 'absent' },
        stale: copy.stale ?? { reason: 'moved', sinceMs: tx.nowMs },
        pendingMark: undefined,
      });
    }
    return true;
  }
  const isExpected =
    liveTasksOn(tx, nodeId, [name]).length > 0 || (observed === undefined && isRecent(tx, copy.updatedAtMs));
  if (isExpected) {
    return false;
  }
  const services = index.boundServices(copy).map(({ spec }) => spec.name);
  tx.remove('volume', copy.id);
  if (observed?.hasData === true && services.length > 0) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'volume.removed',
      severity: 'warning',
      target: { kind: 'volume', name },
      message: `Volume ${name} was removed from ${nodeName}; ${services.join(', ')} will start without its data`,
      attributes: { node: nodeName, services: services.join(', ') },
    });
  }
  return true;
}

/** The data directories that services need and that the nodes have not been searched for. */
export function unsearchedDirectories(tx: ReadTx): string[] {
  const index = new VolumeIndex(tx);
  const paths = tx
    .find('service', 'usesDataDirectories')
    .filter((service) => !isGlobal(service))
    .flatMap((service) => serviceClaims(service).filter(isNodeLocal))
    .filter(({ isFound }) => isFound !== true)
    .map(({ name }) => name)
    .filter((name) => isDataDirectory(name) && !index.isKnown(name));
  return [...new Set(paths)].sort();
}

/** Records which nodes have a data directory. If none does, a record without a node marks the search as done. */
export function recordDirectory(tx: WriteTx, name: string, found: ReadonlyMap<string, ObservedVolume>): void {
  if (found.size === 0 && tx.get('volume', volumeIdOf('', name)) === undefined) {
    tx.create('volume', { id: volumeIdOf('', name), name, nodeId: '', nodeName: '' });
  }
  for (const [nodeId, observed] of found) {
    const id = volumeIdOf(nodeId, name);
    if (tx.get('volume', id) === undefined) {
      tx.create('volume', { id, name, nodeId, nodeName: nodeTitle(tx, nodeId), observed });
    }
  }
}

/** Removes search results that no longer matter, so that the next service with such a directory searches again. */
export function dropSearchResults(tx: WriteTx): void {
  const index = new VolumeIndex(tx);
  for (const { id, name, nodeId, users = [], stale, observed: self } of tx.list('volume')) {
    if (!isDataDirectory(name) || users.length > 0 || stale !== undefined || self?.lineage !== undefined) {
      continue;
    }
    const copies = index.copies(name);
    const bound = copies.filter((copy) => copy.users !== undefined && copy.users.length > 0);
    // Several nodes see one directory when it is on a shared file system.
    const isDuplicate = bound.some(
      ({ observed }) => observed !== undefined && observed.copyId === self?.copyId,
    );
    if (index.servicesOf(name).length === 0 || isDuplicate || (nodeId === '' && copies.length > 0)) {
      tx.remove('volume', id);
    }
  }
}

/** Whether every copy that a replicated service or job is bound to is current, and on a connected node. */
export function isRecovered(tx: ReadTx, connectedNodeIds: ReadonlySet<string>): boolean {
  const isConfirmed = ({ nodeId, stale, expectedDataId }: Volume): boolean =>
    connectedNodeIds.has(nodeId) && stale === undefined && expectedDataId === undefined;
  const index = new VolumeIndex(tx);
  return tx.list('volume').every((copy) => isConfirmed(copy) || index.boundServices(copy).every(isGlobal));
}
