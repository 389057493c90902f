import { backoffMs } from '@skep/kernel';
import {
  isRenaming,
  isTransferActive,
  volumeIdOf,
  type EventRecord,
  type TransferPhase,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { awaitsStackStop } from '../../core/commands/stack-hold.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isNodeReachable } from '../../core/tasks/slot.ts';
import { heldNodeOf, liveTasksOn } from '../copies/holds.ts';
import { areSiblingsStaged, groupFailureOf, siblingsOf } from '../copies/transfer-groups.ts';
import { lastNodeName, overlappingTransfer } from '../copies/transfer-plan.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { TRANSFER_NOUNS, completionEvent, endOfSetTransfer, switchSet } from '../replication/set-switch.ts';
import { abortSwitch, beginSwitch, completeSwitch, holdUnrestored } from './transfer-switch.ts';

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

/** Whether a transfer reads the copy on another node. A restore reads a backup, and a failover the target's own snapshot. */
const readsSource = ({ backup, set }: VolumeTransfer): boolean =>
  backup === undefined && set?.kind !== 'failover';

/** The nodes that must be connected. */
const nodesOf = (transfer: VolumeTransfer): string[] =>
  readsSource(transfer) ? [transfer.fromNodeId ?? '', transfer.toNodeId] : [transfer.toNodeId];

/**
 * Decides the next step of an active transfer from the store alone, so that a new leader can resume it. Services never
 * stay stopped while a node is unreachable: the transfer returns to `copying`.
 */
export function nextTransferStep(tx: ReadTx, transfer: VolumeTransfer): TransferStep {
  const { phase } = transfer;
  // In `switching` the target may have replaced its volume already. A renamed copy is still stale then.
  if (transfer.isCancelRequested === true && (phase !== 'switching' || isRenaming(transfer))) {
    return { kind: 'enter', phase: 'cancelled' };
  }
  const earlier = tx
    .list('volumeTransfer')
    .filter((other) => isTransferActive(other) && byAge(other, transfer) < 0);
  const error = failureOf(tx, transfer, earlier);
  if (error !== undefined) {
    return { kind: 'enter', phase: 'failed', error };
  }
  const end = endOfSetTransfer(tx, transfer);
  if (end !== undefined) {
    return { kind: 'enter', ...end };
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
    return copyStep(tx, transfer, earlier);
  }
  if (hasLiveTasks(tx, transfer) || (phase === 'stopping' && !hasGroupStopped(tx, transfer))) {
    // A task that was assigned just before the hold may have written since the last pass.
    return phase === 'stopping' ? WAIT : { kind: 'enter', phase: 'stopping' };
  }
  // The entry for `syncing` follows every assignment that was planned without the hold.
  return phase === 'stopping'
    ? { kind: 'enter', phase: 'syncing' }
    : { kind: phase === 'syncing' ? 'sync' : 'commit' };
}

function copyStep(tx: ReadTx, transfer: VolumeTransfer, earlier: readonly VolumeTransfer[]): TransferStep {
  if (transfer.isStaged === true) {
    return areSiblingsStaged(tx, transfer) ? { kind: 'enter', phase: 'stopping' } : WAIT;
  }
  // One transfer per node at a time limits the disk load and keeps each downtime short. One that waits for its group is idle.
  const isQueued = earlier
    .filter(({ error, isStaged }) => error === undefined && isStaged !== true)
    .some((other) => nodesOf(other).some((id) => nodesOf(transfer).includes(id)));
  // A standby has almost all data already.
  return isQueued && transfer.set?.kind !== 'switchover' ? WAIT : { kind: 'copy' };
}

const hasGroupStopped = (tx: ReadTx, transfer: VolumeTransfer): boolean =>
  !awaitsStackStop(tx, transfer) &&
  siblingsOf(tx, transfer).every((other) => other.phase !== 'copying' && !hasLiveTasks(tx, other));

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
  return (
    groupFailureOf(tx, transfer) ?? (transfer.backup === undefined ? copyFailureOf(tx, transfer) : undefined)
  );
}

function copyFailureOf(tx: ReadTx, transfer: VolumeTransfer): string | undefined {
  for (const { name, sourceName } of transfer.volumes) {
    const source = tx.get('volume', volumeIdOf(transfer.fromNodeId ?? '', sourceName));
    if (readsSource(transfer) && (source === undefined || source.stale !== undefined)) {
      return `volume ${sourceName} is no longer current on ${nodeTitle(tx, transfer.fromNodeId ?? '')}`;
    }
    const target = tx.get('volume', volumeIdOf(transfer.toNodeId, name));
    if (target !== undefined && target !== source && new VolumeIndex(tx).boundServices(target).length > 0) {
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
  if (transfer.groupId !== undefined && transfer.isStaged !== true && phase === 'stopping') {
    tx.patch('volumeTransfer', transfer.id, { isStaged: true, error: undefined });
  } else {
    changePhase(tx, transfer, phase, error);
  }
}

function changePhase(tx: WriteTx, transfer: VolumeTransfer, phase: TransferPhase, error?: string): void {
  const hasEnded = !isTransferActive({ phase });
  const { backup } = transfer;
  tx.patch('volumeTransfer', transfer.id, {
    phase,
    error,
    ...(phase === 'copying' ? { stoppedAtMs: undefined, isStaged: undefined } : {}),
    ...(phase === 'stopping' ? { stoppedAtMs: transfer.stoppedAtMs ?? tx.nowMs } : {}),
    ...(hasEnded ? { endedAtMs: tx.nowMs, backup: backup && { name: backup.name, node: backup.node } } : {}),
  });
  if (phase === 'switching') {
    beginSwitch(tx, transfer);
  } else if (transfer.phase === 'switching' && phase !== 'completed') {
    abortSwitch(tx, transfer);
  }
  switchSet(tx, transfer, phase);
  // The move of the stack decides which copy is current, and reports the result.
  if (isRenaming(transfer)) {
    return;
  }
  if (phase === 'completed') {
    completeSwitch(tx, transfer);
    drainIfDone(tx, transfer);
  }
  if (hasEnded) {
    holdUnrestored(tx, [{ ...transfer, phase }, ...siblingsOf(tx, transfer)]);
    tx.record(endEvent(tx, transfer, phase, error));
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
  const { set } = transfer;
  const [verb, done] = transfer.backup === undefined ? ['move', 'moved'] : ['restore', 'restored'];
  if (set !== undefined && phase === 'completed') {
    return completionEvent(tx, transfer, set);
  }
  const base = { type: 'event', atMs: tx.nowMs, target: { kind: 'volume', name } } as const;
  if (phase === 'completed') {
    const message = `Volume ${name} was ${done} to ${node}`;
    return { ...base, action: `volume.${done}`, severity: 'info', message, attributes: { node } };
  }
  const why = error ?? 'cancelled by a user';
  return {
    ...base,
    action: `volume.${set?.kind ?? verb}-failed`,
    severity: phase === 'failed' ? 'error' : 'info',
    message: `The ${set === undefined ? verb : TRANSFER_NOUNS[set.kind]} of volume ${name} to ${node} did not complete: ${why}`,
    attributes: { node, why: why.slice(0, 1_000) },
  };
}

export function expiredTransfers(tx: ReadTx, nowMs: number): VolumeTransfer[] {
  return tx
    .list('volumeTransfer')
    .filter(({ endedAtMs }) => endedAtMs !== undefined && nowMs - endedAtMs > HISTORY_MS);
}
