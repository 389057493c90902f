import { backoffMs } from '@skep/kernel';
import {
  isTransferActive,
  volumeIdOf,
  retainedSpecs,
  type EventRecord,
  type Node,
  type TransferPhase,
  type Volume,
  type VolumeTransfer,
  type ServiceSpec,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { nodeTitle } from '../nodes/node-name.ts';
import { isNodeReachable } from '../tasks/slot.ts';
import { heldNodeOf, liveTasksOn } from './holds.ts';
import { lastNodeName, overlappingTransfer, repinned } from './transfer-plan.ts';
import { VolumeIndex, isSameUser } from './volume-index.ts';

/** How long a finished transfer stays in the store. */
const HISTORY_MS = 86_400_000;

/** What the controller does next for one transfer. */
export type TransferStep =
  | { readonly kind: 'wait' }
  /** Work on the nodes. `copy` leads to `stopping`, `sync` to `switching`, and `commit` to `completed`. */
  | { readonly kind: 'copy' | 'sync' | 'commit' }
  | { readonly kind: 'enter'; readonly phase: TransferPhase; readonly error?: string };

const WAIT: TransferStep = { kind: 'wait' };

const byAge = (a: VolumeTransfer, b: VolumeTransfer): number =>
  a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1);

/** The nodes that must be connected. The source of a restore is the backup. */
const nodesOf = ({ backup, fromNodeId = '', toNodeId }: VolumeTransfer): string[] =>
  backup === undefined ? [fromNodeId, toNodeId] : [toNodeId];

/**
 * Decides the next step of an active transfer from the store alone, so that a new leader can resume it. Services never
 * stay stopped while a node is unreachable: the transfer returns to `copying`.
 */
export function nextTransferStep(tx: ReadTx, transfer: VolumeTransfer): TransferStep {
  const { phase } = transfer;
  // In `switching` the target may have replaced its volume already.
  if (transfer.isCancelRequested === true && phase !== 'switching') {
    return { kind: 'enter', phase: 'cancelled' };
  }
  const earlier = tx
    .list('volumeTransfer')
    .filter((other) => isTransferActive(other) && byAge(other, transfer) < 0);
  const error = failureOf(tx, transfer, earlier);
  if (error !== undefined) {
    return { kind: 'enter', phase: 'failed', error };
  }
  const absent = nodesOf(transfer)
    .flatMap((nodeId) => tx.get('node', nodeId) ?? [])
    .find((node) => !isNodeReachable(node));
  if (absent !== undefined) {
    const waiting = `waiting for ${nodeTitle(tx, absent.id)}, which is ${absent.status.state}`;
    return transfer.error === waiting && phase === 'copying'
      ? WAIT
      : { kind: 'enter', phase: 'copying', error: waiting };
  }
  if (phase === 'copying') {
    // One transfer per node at a time limits the disk load and keeps each downtime short.
    const isQueued = earlier.some(
      (other) => other.error === undefined && nodesOf(other).some((id) => nodesOf(transfer).includes(id)),
    );
    return isQueued ? WAIT : { kind: 'copy' };
  }
  if (hasLiveTasks(tx, transfer)) {
    // A task that was assigned just before the hold may have written since the last pass.
    return phase === 'stopping' ? WAIT : { kind: 'enter', phase: 'stopping' };
  }
  // The entry for `syncing` follows every assignment that was planned without the hold.
  return phase === 'stopping'
    ? { kind: 'enter', phase: 'syncing' }
    : { kind: phase === 'syncing' ? 'sync' : 'commit' };
}

/** Maximum consecutive attempts without progress: while services run, and while they are stopped. */
const COPY_ATTEMPTS_MAX = 8;
const STOPPED_ATTEMPTS_MAX = 10;
/** Maximum number of returns to `copying` after the services were stopped. */
const FALLBACKS_MAX = 3;

export interface WorkFailure {
  readonly kind: 'copy' | 'sync' | 'commit';
  readonly isTransient: boolean;
  readonly attempts: number;
  readonly fallbacks: number;
}

/** Decides what follows a failed step: a retry, a return to `copying` so that services run, or failure. */
export function stepAfterFailure({
  kind,
  isTransient,
  attempts,
  fallbacks,
}: WorkFailure): { kind: 'retry'; delayMs: number } | { kind: 'enter'; phase: 'copying' | 'failed' } {
  if (!isTransient) {
    return { kind: 'enter', phase: 'failed' };
  }
  if (kind === 'copy') {
    return attempts < COPY_ATTEMPTS_MAX
      ? { kind: 'retry', delayMs: backoffMs(attempts - 1, { baseMs: 500, maxMs: 15_000 }) }
      : { kind: 'enter', phase: 'failed' };
  }
  return attempts < STOPPED_ATTEMPTS_MAX
    ? { kind: 'retry', delayMs: 500 }
    : { kind: 'enter', phase: fallbacks < FALLBACKS_MAX ? 'copying' : 'failed' };
}

function hasLiveTasks(tx: ReadTx, transfer: VolumeTransfer): boolean {
  const names = transfer.volumes.map(({ name }) => name);
  return liveTasksOn(tx, heldNodeOf(transfer), names).length > 0;
}

function failureOf(
  tx: ReadTx,
  transfer: VolumeTransfer,
  earlier: readonly VolumeTransfer[],
): string | undefined {
  const removedNodeId = nodesOf(transfer).find((nodeId) => tx.get('node', nodeId) === undefined);
  if (removedNodeId !== undefined) {
    return `node ${lastNodeName(tx, removedNodeId)} was removed`;
  }
  if (overlappingTransfer(earlier, transfer) !== undefined) {
    return 'another transfer of the same volume started first';
  }
  if (transfer.backup !== undefined) {
    return undefined;
  }
  for (const { name } of transfer.volumes) {
    const source = tx.get('volume', volumeIdOf(transfer.fromNodeId ?? '', name));
    if (source === undefined || source.stale !== undefined) {
      return `volume ${name} is no longer current on ${nodeTitle(tx, transfer.fromNodeId ?? '')}`;
    }
    const target = tx.get('volume', volumeIdOf(transfer.toNodeId, name));
    if (target !== undefined && new VolumeIndex(tx).boundServices(target).length > 0) {
      return `a service has started to use volume ${name} on ${nodeTitle(tx, transfer.toNodeId)}`;
    }
  }
  return undefined;
}

/** Moves a transfer to another phase and applies that phase's side effects. */
export function enterPhase(
  tx: WriteTx,
  transfer: VolumeTransfer,
  phase: TransferPhase,
  error?: string,
): void {
  const hasEnded = !isTransferActive({ phase });
  const { backup } = transfer;
  tx.patch('volumeTransfer', transfer.id, {
    phase,
    error,
    ...(phase === 'copying' ? { stoppedAtMs: undefined } : {}),
    ...(phase === 'stopping' ? { stoppedAtMs: transfer.stoppedAtMs ?? tx.nowMs } : {}),
    ...(hasEnded ? { endedAtMs: tx.nowMs, backup: backup && { name: backup.name, node: backup.node } } : {}),
  });
  if (phase === 'switching' && backup === undefined) {
    // If the move stops here, the copy on the target must not appear current.
    for (const { name } of transfer.volumes) {
      const target = ensureCopy(tx, transfer.toNodeId, name);
      tx.patch('volume', target.id, { stale: target.stale ?? { reason: 'incomplete', sinceMs: tx.nowMs } });
    }
  }
  if (phase === 'completed') {
    transfer.volumes.forEach(({ name }) => moveBindings(tx, transfer, name));
    drainIfDone(tx, transfer);
  }
  if (hasEnded) {
    tx.record(endEvent(tx, transfer, phase, error));
  }
}

/** Returns the record of a copy, creating it if needed. */
export function ensureCopy(tx: WriteTx, nodeId: string, name: string): Volume {
  const id = volumeIdOf(nodeId, name);
  return tx.get('volume', id) ?? tx.create('volume', { id, name, nodeId, nodeName: nodeTitle(tx, nodeId) });
}

/** Moves the bindings from the source to the target. The source keeps its files. */
function moveBindings(tx: WriteTx, transfer: VolumeTransfer, name: string): void {
  const target = ensureCopy(tx, transfer.toNodeId, name);
  const source = tx.get('volume', volumeIdOf(transfer.fromNodeId ?? '', name));
  const to = tx.get('node', transfer.toNodeId);
  if (source === undefined || to === undefined) {
    tx.patch('volume', target.id, { stale: undefined });
    return;
  }
  repinServices(tx, source, to);
  const moved = (source.users ?? []).filter(({ slot }) => slot > 0);
  const existingUsers = (target.users ?? []).filter((user) => !moved.some((each) => isSameUser(each, user)));
  tx.patch('volume', target.id, { stale: undefined, users: [...existingUsers, ...moved] });
  const reason = transfer.backup === undefined ? 'moved' : 'replaced';
  tx.patch('volume', source.id, { users: undefined, stale: { reason, sinceMs: tx.nowMs } });
}

/** A constraint that names the old node would keep a service from following its data, also after a rollback. */
export function repinServices(tx: WriteTx, source: Volume, to: Node): void {
  for (const service of new VolumeIndex(tx).boundServices(source)) {
    const repin = (spec: ServiceSpec): ServiceSpec => repinned(spec, source, to);
    const { previousSpec, lastGood, priorGood } = service;
    if (retainedSpecs(service).some((spec) => repin(spec) !== spec)) {
      tx.update('service', {
        ...service,
        ...(previousSpec && { previousSpec: repin(previousSpec) }),
        ...(lastGood && { lastGood: { ...lastGood, spec: repin(lastGood.spec) } }),
        ...(priorGood && { priorGood: { ...priorGood, spec: repin(priorGood.spec) } }),
        spec: repin(service.spec),
        changedFrom: service.version,
      });
    }
  }
}

function drainIfDone(tx: WriteTx, { drainSource, fromNodeId = '', createdAtMs }: VolumeTransfer): void {
  const node = tx.get('node', fromNodeId);
  if (drainSource !== true || node === undefined) {
    return;
  }
  const isUnfinished = (other: VolumeTransfer): boolean =>
    other.fromNodeId === fromNodeId &&
    (isTransferActive(other) || (other.createdAtMs === createdAtMs && other.phase !== 'completed'));
  if (!tx.list('volumeTransfer').some(isUnfinished)) {
    tx.update('node', { ...node, changedFrom: node.version, spec: { ...node.spec, availability: 'drain' } });
  }
}

function endEvent(tx: WriteTx, transfer: VolumeTransfer, phase: TransferPhase, error?: string): EventRecord {
  const name = transfer.volumes.map((volume) => volume.name).join(', ');
  const node = lastNodeName(tx, transfer.toNodeId);
  const [noun, done] = transfer.backup === undefined ? ['move', 'moved'] : ['restore', 'restored'];
  const base = { type: 'event', atMs: tx.nowMs, target: { kind: 'volume', name } } as const;
  if (phase === 'completed') {
    const message = `Volume ${name} was ${done} to ${node}`;
    return { ...base, action: `volume.${done}`, severity: 'info', message, attributes: { node } };
  }
  const why = error ?? 'cancelled by a user';
  return {
    ...base,
    action: `volume.${noun}-failed`,
    severity: phase === 'failed' ? 'error' : 'info',
    message: `The ${noun} of volume ${name} to ${node} did not complete: ${why}`,
    attributes: { node, why: why.slice(0, 1_000) },
  };
}

export function expiredTransfers(tx: ReadTx, nowMs: number): VolumeTransfer[] {
  return tx
    .list('volumeTransfer')
    .filter(({ endedAtMs }) => endedAtMs !== undefined && nowMs - endedAtMs > HISTORY_MS);
}
