import { errorMessage } from '@skep/kernel';
import type { EventRecord, TaskStatus } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator/control/upgrade';
import type { ReadTx, WriteTx } from '@skep/store';

import type { UpdateContext } from '../../state/state-access.ts';
import { AWAIT_MAX_MS, heartbeatTimeoutMs, reconnectTimeoutMs, type SilentNode } from './node-liveness.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';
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
    for (const { taskId, status } of updates) {
      if (tx.get('task', taskId)?.nodeId === nodeId) {
        tx.setTaskStatus(taskId, truncateStatus(status));
      }
    }
  }
}

/**
 * Marks a node down after the session with this epoch ended. Returns false if the node is already down or has opened a
 * newer session, which the caller may not have seen yet.
 */
export function markNodeDown(
  tx: WriteTx,
  nodeId: string,
  cause: { readonly message: string; readonly epoch: number | undefined },
): boolean {
  const { message, epoch } = cause;
  const node = tx.get('node', nodeId);
  if (node === undefined || node.status.state === 'down' || node.sessionEpoch !== epoch) {
    return false;
  }
  const status = { ...node.status, state: 'down', message, sinceMs: tx.nowMs } as const;
  tx.patch('node', nodeId, { status }, { when: { sessionEpoch: epoch ?? null } });
  return true;
}

/** `epoch` identifies the session that ended, because the store may have a newer one before the dispatcher does. */
export async function markDown(
  ports: NodeUpdatePorts,
  { nodeId, epoch }: SilentNode,
  message: string,
): Promise<void> {
  try {
    await ports.update(
      {
        ...systemContext<boolean>(ports),
        events: (isDown) => (isDown ? [downEvent(nodeId, message)] : []),
      },
      (tx) => markNodeDown(tx, nodeId, { message, epoch }),
    );
  } catch (error) {
    ports.log.warn({ nodeId, err: errorMessage(error) }, 'failed to mark node as down');
  }
}

function downEvent(nodeId: string, message: string): Omit<EventRecord, 'type' | 'atMs'> {
  return {
    action: 'node.down',
    severity: 'error',
    target: { kind: 'node', id: nodeId },
    message: `Node ${nodeId} is down: ${message}`,
  };
}

/** Returns the context of an update by the dispatcher or, with `actor`, on behalf of a node. */
export function systemContext<T>(
  ports: { readonly newId: () => string },
  actor: { readonly name: string; readonly from: string } = { name: 'system', from: 'dispatcher' },
): UpdateContext<T> {
  return { actor: { ...actor, via: 'system' }, requestId: ports.newId() };
}
