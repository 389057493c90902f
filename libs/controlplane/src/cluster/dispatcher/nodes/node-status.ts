import type { TaskStatus } from '@skep/model';
import { recordFoundData, recordImageDigest, recordReport } from '@skep/orchestrator';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import type { ReadTx, WriteTx } from '@skep/store';

import type { UpdateContext } from '../../../consensus/state/state-access.ts';
import { AWAIT_MAX_MS, heartbeatTimeoutMs, reconnectTimeoutMs } from './node-liveness.ts';
import type { PendingReport } from './status-batcher.ts';

export function heartbeatMs(tx: ReadTx): number {
  return Math.max(100, Math.round((tx.cluster()?.spec.dispatcher.heartbeatPeriodNs ?? 1e9) / 1e6));
}

/** The heartbeat timeout of a node that has connected to this leader. */
export const gracePeriodMs = (tx: ReadTx): number => heartbeatTimeoutMs(heartbeatMs(tx));

/**
 * The time that nodes have to reach a new leader. An upgrade changes the leader on purpose, while hosts are busy with
 * restarts, and must not replace tasks.
 */
export function reconnectGraceMs(tx: ReadTx): number {
  const timeoutMs = reconnectTimeoutMs(heartbeatMs(tx));
  return latestUpgrade(tx)?.state === 'running' ? Math.max(timeoutMs, AWAIT_MAX_MS) : timeoutMs;
}

/** Messages in status reports are truncated to this length, so that many reports fit into one entry. */
const TEXT_LENGTH_MAX = 2_000;

function truncateStatus(status: TaskStatus): TaskStatus {
  const cut = (text: string): string =>
    text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX)}...`;
  return {
    ...status,
    message: cut(status.message),
    ...(status.err === undefined ? {} : { err: cut(status.err) }),
  };
}

/** Applies task status reports. A node can only report its own tasks, and only in its latest session. */
export function applyReports(tx: WriteTx, reports: readonly PendingReport[]): void {
  for (const { nodeId, epoch, updates } of reports) {
    if (tx.get('node', nodeId)?.sessionEpoch !== epoch) {
      continue;
    }
    for (const { taskId, status, imageDigest } of updates) {
      const task = tx.get('task', taskId);
      if (task?.nodeId !== nodeId) {
        continue;
      }
      recordReport(tx, taskId, truncateStatus(status));
      if (status.localData !== undefined) {
        recordFoundData(tx, task);
      }
      if (imageDigest !== undefined) {
        recordImageDigest(tx, task, { digest: imageDigest, state: status.state });
      }
    }
  }
}

/** Returns the context of an update by the dispatcher or, with `actor`, on behalf of a node. */
export function systemContext<T>(
  ports: { readonly newId: () => string },
  actor: { readonly name: string; readonly from: string } = { name: 'system', from: 'dispatcher' },
): UpdateContext<T> {
  return { actor: { ...actor, via: 'system' }, requestId: ports.newId() };
}
