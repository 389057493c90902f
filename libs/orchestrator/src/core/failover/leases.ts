// The leader's rules for the leases of tasks. See docs/internals/adr/0029-leases-fence-tasks.md.
import { compareTaskStates, type Node, type Task } from '@skep/model';
import { LEASE_EXPIRED_ERROR, LEASE_MS } from '@skep/model/task-lease';
import type { ReadTx, WriteTx } from '@skep/store';

import { leaseExpiredEvent } from '../slots/task-events.ts';
import { nodeTitle } from '../tasks/node-name.ts';
import { isAlive } from '../tasks/slot.ts';

/** With fewer managers, the loss of any one would stop every task that has a lease. */
export const LEASE_MANAGERS_MIN = 3;

export const managerCount = (tx: ReadTx): number =>
  tx.find('node', 'manager').filter(({ manager }) => manager !== undefined).length;

/** Covers a leader's clock that is 10% fast and a node's clock that is 10% slow. */
const CLOCK_RATIO_MAX = 1.25;
/** The time for a node to kill a container after its deadline. */
const KILL_MARGIN_MS = 1_000;

/** Returns how long after a grant the task has certainly stopped, on the leader's clock. */
export const expiryDelayMs = (kind: keyof typeof LEASE_MS): number =>
  LEASE_MS[kind] * CLOCK_RATIO_MAX + KILL_MARGIN_MS;

/** Whether a task may get a lease, and therefore may hold one. */
export const isLeaseHolder = (task: Task): boolean =>
  task.isLeased === true && isAlive(task) && compareTaskStates(task.status.state, 'assigned') >= 0;

/** Whether a node may hold extended leases. Its next session ends the extension. */
export const hasExtendedLeases = (node: Node | undefined): boolean =>
  node?.extendedLeaseEpoch !== undefined && node.extendedLeaseEpoch === node.sessionEpoch;

export const hasUnknownLeases = (tx: ReadTx): boolean => tx.cluster()?.hasUnknownLeases === true;

/** Records whether leases may exist that the store does not know, because it has lost committed entries. */
export function setUnknownLeases(tx: WriteTx, mayExist: boolean): void {
  const cluster = tx.cluster();
  if (cluster !== undefined) {
    tx.patch('cluster', cluster.id, { hasUnknownLeases: mayExist ? true : undefined });
  }
}

/** Allows extended leases for one session of a node, so that every later leader waits for them. */
export function extendLeases(tx: WriteTx, nodeId: string, epoch: number): void {
  const node = tx.get('node', nodeId);
  if (node?.sessionEpoch === epoch && !hasExtendedLeases(node)) {
    tx.update('node', { ...node, extendedLeaseEpoch: epoch });
  }
}

/** Records that a task has stopped. As after a confirmed power-off, no later report of its node changes that. */
export function expireLease(tx: WriteTx, taskId: string): void {
  const task = tx.get('task', taskId);
  if (task === undefined || !isLeaseHolder(task)) {
    return;
  }
  const node = nodeTitle(tx, task.nodeId ?? '');
  tx.setTaskStatus(taskId, {
    ...task.status,
    state: 'orphaned',
    atMs: tx.nowMs,
    message: 'lease expired',
    err: LEASE_EXPIRED_ERROR,
    reason: { code: 'run.lease', params: { node } },
  });
  const { taskId: _taskId, ...event } = leaseExpiredEvent(task, node);
  const target = { kind: 'task', id: taskId, name: task.serviceName } as const;
  tx.record({ ...event, type: 'event', atMs: tx.nowMs, target });
}
