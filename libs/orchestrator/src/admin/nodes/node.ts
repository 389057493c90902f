import { SwarmError } from '@skep/kernel';
import { sessionLevelOf, type Node, type NodeSpec } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertPrintableName, assertVersion } from '../../core/commands/env.ts';
import { resolveNode } from '../../core/commands/resolve.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';
import { removeAttachmentsOf } from '../../features/networks/attachment.ts';
import { assertCanBecomeManager } from '../upgrades/cluster-version.ts';
import { assertNothingRunsTwice } from './node-failover.ts';

export interface UpdateNodeInput {
  /** ID, hostname or ID prefix. */
  readonly node: string;
  readonly spec: NodeSpec;
  readonly version?: number | undefined;
}

/**
 * Replaces a node's spec: labels, availability and desired role. The control plane does the quorum check, which needs
 * Raft.
 * @throws SwarmError `failed_precondition` "attempting to demote the last manager of the swarm", or if the node is too old to be promoted.
 */
export function updateNode(tx: WriteTx, input: UpdateNodeInput): Node {
  const node = resolveNode(tx, input.node);
  assertVersion(node, input.version);
  assertPrintableName(input.spec.name, node.spec.name);
  if (node.spec.role === 'manager' && input.spec.role === 'worker') {
    assertNotLastManager(tx, node.id);
  }
  if (node.spec.role === 'worker' && input.spec.role === 'manager') {
    assertCanBecomeManager(nameOfNode(node), sessionLevelOf(node.description));
  }
  return tx.update('node', { ...node, changedFrom: node.version, spec: input.spec });
}

function assertNotLastManager(tx: ReadTx, nodeId: string): void {
  const others = tx
    .find('node', 'manager')
    .filter((node) => node.spec.role === 'manager' && node.id !== nodeId);
  if (others.length === 0) {
    throw new SwarmError('failed_precondition', 'attempting to demote the last manager of the swarm');
  }
}

export interface RemoveNodeInput {
  readonly node: string;
  /** Removes the node even if it is not down. */
  readonly force?: boolean;
  /** The user confirms that nothing runs on the node. */
  readonly poweredOff?: boolean;
}

/**
 * Removes a node and releases the addresses of its standalone containers. The control loops then orphan and replace its
 * tasks.
 * @throws SwarmError `failed_precondition` if the node is a Raft member, is not down and `force` is not set, or may
 * still run a task that must not run twice.
 */
export function removeNode(tx: WriteTx, input: RemoveNodeInput): Node {
  const node = resolveNode(tx, input.node);
  if (node.manager !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `node ${node.id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`,
    );
  }
  if (input.force !== true && node.status.state !== 'down') {
    throw new SwarmError('failed_precondition', `node ${node.id} is not down and can't be removed`);
  }
  assertNothingRunsTwice(tx, node, input.poweredOff);
  removeAttachmentsOf(tx, node.id);
  tx.remove('node', node.id, { version: node.version });
  return node;
}
