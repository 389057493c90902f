import type { FailoverSettings } from '@skep/model';
import { isLostTask } from '@skep/model/lost-task';

import type { Reason } from './explain.ts';
import { nodeName, type NodeFacts, type NodeLookup, type TaskFacts } from './facts.ts';
import type { Slot } from './slots.ts';
import { isEnded, nodeState } from './view-state.ts';

export const isHeldNode = (node: NodeFacts | undefined): boolean =>
  node?.status.state === 'down' && node.status.isHeld === true;

/** Explains why a node is not ready. With `failover`, it includes when a disconnected node will be marked as down. */
export function livenessReason(node: NodeFacts, failover?: FailoverSettings): Reason | undefined {
  const { state, sinceMs } = node.status;
  if (state === 'ready') {
    return undefined;
  }
  const name = nodeName(node);
  const reason = { code: nodeState(node).label, params: { self: name, node: name }, sinceMs };
  return state === 'disconnected' && sinceMs !== undefined && failover !== undefined
    ? { ...reason, expiryMs: sinceMs + failover.disconnectTimeoutMs }
    : reason;
}

/** Returns one reason for all nodes whose failover is on hold, or undefined if there are none. */
export function holdReason(nodes: readonly NodeFacts[]): Reason | undefined {
  const held = nodes.filter(isHeldNode);
  return held.length === 0
    ? undefined
    : {
        code: 'cluster.failoverHeld',
        params: { count: String(held.length), total: String(nodes.length) },
        sinceMs: Math.min(...held.map(({ status, updatedAtMs }) => status.sinceMs ?? updatedAtMs)),
      };
}

/** Returns the reason code of a task that had not ended when its node became unreachable. */
export function unreachableTaskCode(task: TaskFacts, node: NodeFacts): string {
  if (node.status.isPoweredOff === true) {
    return 'task.poweredOff';
  }
  if (isLostTask(task)) {
    return 'task.adoptable';
  }
  return isHeldNode(node) ? 'task.held' : 'task.lost';
}

/** Whether a task waits because the previous task of its slot may still run, and not for lack of a node. */
export const isWaitingForPredecessor = (task: TaskFacts | undefined): boolean =>
  ['sched.atMostOnce', 'sched.lease', 'sched.adoption'].includes(task?.status.reason?.code ?? '');

/** Whether a slot waits for a node that is down: for its failover, or for the stop of an at-most-once task. */
export function isWaitingForDownNode({ current, history }: Slot, nodeOf: NodeLookup): boolean {
  if (current === undefined || isEnded(current)) {
    return false;
  }
  return isWaitingForPredecessor(current)
    ? history.some((task) => !isEnded(task) && nodeOf(task.nodeId ?? '')?.status.state === 'down')
    : isHeldNode(nodeOf(current.nodeId ?? ''));
}
