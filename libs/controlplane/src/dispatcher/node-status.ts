import { errorMessage } from '@skep/kernel';
import type { EventRecord, TaskStatus } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';
import type { Logger } from 'pino';

import type { UpdateContext } from '../control-plane-api.ts';
import type { ChangesState } from '../state-access.ts';
import { timeInSilence, type SilentNode } from './node-liveness.ts';
import type { PendingReport } from './status-batcher.ts';

/** Heartbeat period of the cluster. */
export function heartbeatMs(tx: ReadTx): number {
  return Math.max(100, Math.round((tx.cluster()?.spec.dispatcher.heartbeatPeriodNs ?? 1e9) / 1e6));
}

/** How long a node that has come to this leader may be silent. */
export const silenceMs = (tx: ReadTx): number => timeInSilence(heartbeatMs(tx));

/** Longest text of a report that is kept: many reports must fit into one entry. */
const TEXT_LENGTH_MAX = 2_000;

function shortened(status: TaskStatus): TaskStatus {
  const cut = (text: string): string =>
    text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX)}...`;
  return {
    ...status,
    message: cut(status.message),
    ...(status.err === undefined ? {} : { err: cut(status.err) }),
  };
}

/** Takes what nodes report of their tasks. A node may only speak for tasks that are its own, and in its last session. */
export function applyReports(tx: WriteTx, reports: readonly PendingReport[]): void {
  for (const { nodeId, epoch, updates } of reports) {
    if (tx.get('node', nodeId)?.sessionEpoch !== epoch) {
      continue;
    }
    for (const { taskId, status } of updates) {
      if (tx.get('task', taskId)?.nodeId === nodeId) {
        tx.setTaskStatus(taskId, shortened(status));
      }
    }
  }
}

/**
 * Calls a node down that was silent in the session of this epoch. True when it was not down before; false also when it has
 * come back meanwhile, in another session, of which the caller may not know yet.
 */
export function markNodeDown(
  tx: WriteTx,
  nodeId: string,
  why: { readonly message: string; readonly epoch: number | undefined },
): boolean {
  const { message, epoch } = why;
  const node = tx.get('node', nodeId);
  if (node === undefined || node.status.state === 'down' || node.sessionEpoch !== epoch) {
    return false;
  }
  const status = { ...node.status, state: 'down', message, sinceMs: tx.nowMs } as const;
  tx.patch('node', nodeId, { status }, { when: { sessionEpoch: epoch ?? null } });
  return true;
}

interface Ports extends ChangesState {
  readonly log: Logger;
  readonly newId: () => string;
}

/** The epoch is that of the session which ended: the state may know of the next one before the dispatcher does. */
export async function markDown(ports: Ports, { nodeId, epoch }: SilentNode, message: string): Promise<void> {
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

/** Context of what the control plane does by itself, or (with an actor) for a node. */
export function systemContext<T>(
  ports: { readonly newId: () => string },
  actor: { readonly name: string; readonly from: string } = { name: 'system', from: 'dispatcher' },
): UpdateContext<T> {
  return { actor: { ...actor, via: 'system' }, requestId: ports.newId() };
}
