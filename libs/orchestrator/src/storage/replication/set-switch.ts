// The effects of a transfer on its volume set.
import { formatDurationMs } from '@skep/kernel';
import type { EventRecord, SetTransfer, TransferPhase, VolumeSet, VolumeTransfer } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isNodeReachable } from '../../core/tasks/slot.ts';
import { lastNodeName } from '../copies/transfer-plan.ts';
import { formatStateTime, nextRevision } from './sets.ts';
import { newStandby } from './standbys.ts';

/** Lists a node as a standby, also one that was about to delete its snapshots. */
export function enlistStandby(tx: WriteTx, set: VolumeSet, nodeId: string): void {
  const others = set.standbys.filter((each) => each.nodeId !== nodeId);
  if (!set.standbys.some((each) => each.nodeId === nodeId && each.state !== 'removing')) {
    const standbys = [...others, newStandby(tx, nodeId)];
    tx.patch('volumeSet', set.id, { standbys, revision: nextRevision(tx, set.revision) });
  }
}

/** A transfer that enters or leaves `switching` gets a new revision, so that the target ignores late requests. */
export function switchSet(tx: WriteTx, transfer: VolumeTransfer, phase: TransferPhase): void {
  const { set: { id = '', kind, stateAtMs = 0 } = {}, fromNodeId, toNodeId } = transfer;
  const set = tx.get('volumeSet', id);
  if (set === undefined || kind === 'convert' || ![phase, transfer.phase].includes('switching')) {
    return;
  }
  tx.patch('volumeSet', id, { revision: nextRevision(tx, set.revision) });
  if (phase !== 'completed') {
    return;
  }
  const others = set.standbys.filter(({ nodeId }) => nodeId !== toNodeId && nodeId !== fromNodeId);
  const former = set.primaryId === undefined ? [] : [newStandby(tx, set.primaryId)];
  const [fromNode, toNode] = [lastNodeName(tx, fromNodeId ?? ''), nodeTitle(tx, toNodeId)];
  tx.patch('volumeSet', id, {
    primaryId: toNodeId,
    standbys: [...former, ...others],
    problems: undefined,
    ...(kind === 'failover' && { lastFailover: { atMs: Math.floor(tx.nowMs), stateAtMs, fromNode, toNode } }),
  });
}

/** Why a transfer of a set ends, where a move would wait. The planner then decides again. */
export function endOfSetTransfer(
  tx: ReadTx,
  { set, phase, fromNodeId = '', toNodeId, error }: VolumeTransfer,
): { readonly phase: 'failed' | 'cancelled'; readonly error: string } | undefined {
  const isReachable = (nodeId: string): boolean => isNodeReachable(tx.get('node', nodeId));
  const failed = (why: string): { phase: 'failed'; error: string } => ({ phase: 'failed', error: why });
  if (set === undefined) {
    return undefined;
  }
  if (tx.get('volumeSet', set.id) === undefined) {
    return failed('the volumes are no longer replicated');
  }
  const lostId = [toNodeId, ...(set.kind === 'failover' ? [] : [fromNodeId])].find((id) => !isReachable(id));
  if (lostId !== undefined && set.kind !== 'convert') {
    return failed(`${lastNodeName(tx, lostId)} became unreachable`);
  }
  if (set.kind !== 'failover') {
    return undefined;
  }
  if (set.isAutomatic === true && phase !== 'switching' && isReachable(fromNodeId)) {
    return { phase: 'cancelled', error: `${nodeTitle(tx, fromNodeId)} has returned with all its data` };
  }
  return phase === 'copying' ? failed(error ?? 'the standby did not respond') : undefined;
}

export const TRANSFER_NOUNS = {
  convert: 'conversion',
  switchover: 'switchover',
  failover: 'failover',
} as const;

/** The event of a completed transfer. */
export function completionEvent(
  tx: WriteTx,
  { volumes, fromNodeId = '', toNodeId }: VolumeTransfer,
  { kind, stateAtMs = 0 }: SetTransfer,
): EventRecord {
  const name = volumes.map((volume) => volume.name).join(', ');
  const [from, node] = [lastNodeName(tx, fromNodeId), lastNodeName(tx, toNodeId)];
  const base = { type: 'event', atMs: tx.nowMs, target: { kind: 'volume', name }, severity: 'info' } as const;
  if (kind === 'convert') {
    const message = `Volume ${name} on ${node} was converted for replication`;
    return { ...base, action: 'volume.converted', message, attributes: { node } };
  }
  if (kind === 'switchover') {
    const message = `Volume ${name} switched over from ${from} to ${node} without loss`;
    return { ...base, action: 'volume.switched-over', message, attributes: { node, from } };
  }
  const stateAt = formatStateTime(stateAtMs);
  const age = formatDurationMs(Math.ceil(Math.max(0, tx.nowMs - stateAtMs) / 1_000) * 1_000);
  return {
    ...base,
    action: 'volume.promoted',
    severity: 'warning',
    message: `Volume ${name} failed over to ${node} with the state of ${stateAt}, ${age} ago; later writes are not in it`,
    attributes: { node, from, stateAt },
  };
}
