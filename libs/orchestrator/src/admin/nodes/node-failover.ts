import { SwarmError } from '@skep/kernel';
import type { Node, NodeStatus } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { resolveNode } from '../../core/commands/resolve.ts';
import { atMostOnceServicesOn } from '../../core/failover/start-gates.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';

export interface FailOverNodesInput {
  /** IDs, hostnames or ID prefixes. */
  readonly nodes?: readonly string[] | undefined;
  /** Selects every held or disconnected node instead. */
  readonly all?: boolean | undefined;
  /** The user confirms that nothing runs on the nodes, which releases the tasks that run at most once. */
  readonly poweredOff?: boolean | undefined;
}

/**
 * Stops waiting for nodes, so that the control loops replace their tasks now. Returns the nodes that changed. The write
 * conflicts with a node's concurrent return.
 * @throws SwarmError `invalid_argument`, `not_found`, or `failed_precondition` if a node is evidently running.
 */
export function failOverNodes(tx: WriteTx, input: FailOverNodesInput): Node[] {
  const { poweredOff = false } = input;
  const nodes = selectNodes(tx, input);
  nodes.forEach((node) => assertCanFailOver(node, poweredOff));
  return nodes
    .filter(
      ({ status }) =>
        status.state !== 'down' || status.isHeld === true || (poweredOff && status.isPoweredOff !== true),
    )
    .map((node) => {
      const status = { ...downStatus(node.status, tx.nowMs), ...(poweredOff ? { isPoweredOff: true } : {}) };
      return tx.update('node', { ...node, status });
    });
}

function selectNodes(
  tx: ReadTx,
  { nodes = [], all = false, poweredOff = false }: FailOverNodesInput,
): Node[] {
  if (all === nodes.length > 0) {
    throw invalidField('nodes', 'either name the nodes to fail over, or select all of them (--all)');
  }
  if (all && poweredOff) {
    throw invalidField('poweredOff', 'name each node that is powered off instead of selecting all (--all)');
  }
  const ids = new Set(nodes.map((ref) => resolveNode(tx, ref).id));
  return tx
    .list('node')
    .filter(({ id, status }) =>
      all ? status.isHeld === true || status.state === 'disconnected' : ids.has(id),
    );
}

/**
 * The removal of a node releases the successors of its tasks, but does not stop a host that is only cut off.
 * @throws SwarmError `failed_precondition` if a task that must not run twice may still run on the node.
 */
export function assertNothingRunsTwice(tx: ReadTx, node: Node, poweredOff = false): void {
  const { state, hasLeft = false, isPoweredOff = false } = node.status;
  const services = isPoweredOff || hasLeft ? [] : atMostOnceServicesOn(tx, node.id);
  if (services.length === 0) {
    return;
  }
  if (poweredOff) {
    assertCanFailOver(node, true);
    return;
  }
  const name = nameOfNode(node);
  const remedy =
    state === 'ready'
      ? `run "swarm node drain ${name}" first`
      : `power the host off, and confirm that with "swarm node failover --powered-off ${name}" or "swarm node rm --powered-off ${name}"`;
  throw new SwarmError(
    'failed_precondition',
    `node ${name} may still run tasks that must not run twice (${services.slice(0, 10).join(', ')}); ${remedy}`,
  );
}

function assertCanFailOver(node: Node, poweredOff: boolean): void {
  const { state } = node.status;
  const name = nameOfNode(node);
  if (poweredOff && (state === 'ready' || state === 'disconnected')) {
    const evidence = state === 'ready' ? 'it sends heartbeats' : 'other nodes reach it';
    throw new SwarmError(
      'failed_precondition',
      `node ${name} is still running, because ${evidence}; power it off, wait until it is down, then try again`,
    );
  }
  if (state === 'ready') {
    throw new SwarmError(
      'failed_precondition',
      `node ${name} is ready; to move its tasks, run "swarm node drain ${name}"`,
    );
  }
}

function downStatus({ isHeld: _isHeld, ...status }: NodeStatus, nowMs: number): NodeStatus {
  return status.state === 'down'
    ? status
    : { ...status, state: 'down', message: 'manual failover', sinceMs: nowMs };
}
