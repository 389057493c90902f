import type { Volume } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { hasUsers, isSuperseded, newestCopies, rivalsOf } from '../copies/copy-problems.ts';
import { NO_DOUBTS } from '../copies/marks.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { isCopyLost } from '../copies/wait-reasons.ts';
import { displaceWaitingSlots, handOver } from './bindings.ts';

/** After a restore of the cluster state, no binding is trusted until its node has confirmed that it still has the data. */
export function doubtBindings(tx: WriteTx): void {
  for (const { id, observed, expectedDataId, pendingMark } of tx.list('volume').filter(hasUsers)) {
    // With a pending mark, the last report can be about the files that a transfer has replaced.
    const reported = pendingMark === undefined ? observed?.lineage?.dataId : undefined;
    tx.patch('volume', id, { expectedDataId: expectedDataId ?? reported ?? '' });
  }
}

/**
 * Makes older copies stale, and moves bindings to the current copy of their data. It leaves diverged copies to the user.
 * @param reporting - the nodes whose records reflect a report of their current session.
 */
export function followData(tx: WriteTx, reporting: ReadonlySet<string>): void {
  let index = new VolumeIndex(tx);
  const inTransfer = new Set(
    index.activeTransfers().flatMap(({ volumes }) => volumes.map(({ name }) => name)),
  );
  const queue = tx.list('volume').filter(({ name }) => !inTransfer.has(name));
  for (const { id } of queue) {
    const copy = tx.get('volume', id);
    const successor = copy && successorOf(index, copy, reporting);
    if (copy !== undefined && successor !== undefined) {
      succeed(tx, copy, successor);
      index = new VolumeIndex(tx);
      // The record may now have the slots that waited at the successor.
      queue.push(copy);
    }
  }
}

function successorOf(index: VolumeIndex, copy: Volume, reporting: ReadonlySet<string>): Volume | undefined {
  if (!reporting.has(copy.nodeId) && !isCopyLost(index.tx, copy)) {
    return undefined;
  }
  const dataId = copy.expectedDataId ?? copy.observed?.lineage?.dataId;
  const candidates = isSuperseded(copy)
    ? index
        .copies(copy.name)
        .filter(
          ({ stale, observed }) => !stale && dataId !== undefined && observed?.lineage?.dataId === dataId,
        )
    : [copy, ...rivalsOf(index, copy)];
  const [newest, ...others] = newestCopies(candidates);
  // With a pending mark, the last report can be about the files that a transfer has replaced.
  const isConfirmed =
    newest !== undefined && newest.pendingMark === undefined && reporting.has(newest.nodeId);
  return isConfirmed && newest.id !== copy.id && others.length === 0 ? newest : undefined;
}

function succeed(tx: WriteTx, copy: Volume, successor: Volume): void {
  const { name, nodeName } = copy;
  const isSameData = copy.observed?.lineage?.dataId === successor.observed?.lineage?.dataId;
  // No mark is queued: the node may know a later decision, and gets this one only after it has reported.
  const stale = copy.stale ?? (isSameData ? ({ reason: 'replaced', sinceMs: tx.nowMs } as const) : undefined);
  tx.patch('volume', copy.id, { ...NO_DOUBTS, users: undefined, stale });
  handOver(tx, copy, hasUsers(copy) ? displaceWaitingSlots(tx, successor, copy.id) : successor);
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'volume.superseded',
    severity: 'info',
    target: { kind: 'volume', name },
    message: `The current copy of volume ${name} is on ${successor.nodeName}, not on ${nodeName}`,
    attributes: { node: successor.nodeName, from: nodeName },
  });
}
