import { defined } from '@skep/kernel';
import type { EventRecord, Node } from '@skep/model';
import { failoverStageOf, nodeTitle, type FailoverPlan, type FailoverStage } from '@skep/orchestrator';
import type { WriteTx } from '@skep/store';

import type { SilentNode } from './node-liveness.ts';

export interface StageChange extends SilentNode {
  readonly stage: FailoverStage;
  readonly message: string;
  readonly hasLeft?: true;
}

const STAGES: readonly FailoverStage[] = ['ready', 'disconnected', 'held', 'down'];

/**
 * Advances the failover of a node whose session with this epoch has ended. Returns false if the node is at that stage
 * or beyond, or has opened a newer session, which the caller may not have seen yet.
 */
export function advanceNode(tx: WriteTx, { nodeId, epoch, stage, message, hasLeft }: StageChange): boolean {
  const node = tx.get('node', nodeId);
  if (node === undefined || node.sessionEpoch !== epoch) {
    return false;
  }
  const previous = failoverStageOf(node);
  if (STAGES.indexOf(stage) <= STAGES.indexOf(previous)) {
    return false;
  }
  const state = stage === 'disconnected' ? stage : 'down';
  const status = defined<Node['status']>({
    ...node.status,
    state,
    message,
    hasLeft,
    sinceMs: previous === 'held' ? node.status.sinceMs : tx.nowMs,
    isHeld: stage === 'held' ? true : undefined,
  });
  // Conflicts with a new session, and with a user's command.
  tx.update('node', { ...node, status });
  const name = nodeTitle(tx, nodeId);
  const event: Pick<EventRecord, 'action' | 'severity' | 'message'> =
    previous === 'held'
      ? { action: 'failover.resumed', severity: 'warning', message: `Replacing the tasks of node ${name}` }
      : {
          action: `node.${state}`,
          severity: state === 'down' ? 'error' : 'warning',
          message: `Node ${name} is ${state}: ${message}`,
        };
  tx.record({ type: 'event', atMs: tx.nowMs, target: { kind: 'node', id: nodeId, name }, ...event });
  return true;
}

/** Applies the changes of a failover plan, and records the start of a hold. */
export function advanceNodes(
  tx: WriteTx,
  changes: readonly StageChange[],
  { silent, total }: FailoverPlan['counts'],
): void {
  const wasHolding = tx.list('node').some(({ status }) => status.isHeld === true);
  const applied = changes.filter((change) => advanceNode(tx, change));
  if (!wasHolding && applied.some(({ stage }) => stage === 'held')) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'failover.held',
      severity: 'error',
      target: { kind: 'cluster', id: tx.cluster()?.id ?? '' },
      message: `${String(silent)} of ${String(total)} nodes are silent; their tasks are not replaced yet`,
      attributes: { silent: String(silent), total: String(total) },
    });
  }
}
