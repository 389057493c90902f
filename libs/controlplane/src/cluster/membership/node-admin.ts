import { randomBytes } from 'node:crypto';

import { setJoinTokens } from '@skep/orchestrator/admin/cluster/cluster';
import { removeNode, updateNode } from '@skep/orchestrator/admin/nodes/node';
import { assertNothingRunsTwice } from '@skep/orchestrator/admin/nodes/node-failover';
import { requireCluster, resolveNode } from '@skep/orchestrator/core/commands/resolve';
import type { WriteTx } from '@skep/store';
import { newJoinToken } from '@skep/wire';

import type { RaftHandle } from '../../consensus/driver/raft-handle.ts';
import type { UpdateContext, UpdateResult, ChangesState } from '../../consensus/state/state-access.ts';
import { assertRemovable } from './membership-controller.ts';

/** Node operations that involve both the Raft group and the store. */
export class NodeAdmin {
  readonly #nodeId: string;
  readonly #raft: Pick<RaftHandle, 'status' | 'changeMembership'>;
  readonly #cluster: ChangesState;

  constructor(parts: {
    readonly nodeId: string;
    readonly raft: Pick<RaftHandle, 'status' | 'changeMembership'>;
    readonly cluster: ChangesState;
  }) {
    this.#nodeId = parts.nodeId;
    this.#raft = parts.raft;
    this.#cluster = parts.cluster;
  }

  promote(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#cluster.update(context, (tx) => {
      const node = resolveNode(tx, nodeId);
      updateNode(tx, { node: node.id, spec: { ...node.spec, role: 'manager' } });
    });
  }

  demote(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#cluster.update(context, (tx) => {
      const node = resolveNode(tx, nodeId);
      assertRemovable(this.#raft.status().members, node.id);
      updateNode(tx, { node: node.id, spec: { ...node.spec, role: 'worker' } });
    });
  }

  async remove(
    context: UpdateContext<void>,
    nodeId: string,
    options: { readonly force?: boolean; readonly poweredOff?: boolean },
  ): Promise<UpdateResult<void>> {
    const node = this.#cluster.view((tx) => resolveNode(tx, nodeId));
    if (options.force === true && node.manager !== undefined && node.id !== this.#nodeId) {
      assertRemovable(this.#raft.status().members, node.id);
      this.#cluster.view((tx) => assertNothingRunsTwice(tx, node, options.poweredOff));
      await this.#raft.changeMembership({ kind: 'remove', nodeId: node.id });
      await this.#cluster.update({ actor: context.actor, requestId: context.requestId }, (tx) => {
        // Read the node again: it may have changed during the membership change.
        const { manager: _manager, ...rest } = resolveNode(tx, node.id);
        return tx.update('node', { ...rest, spec: { ...rest.spec, role: 'worker' } });
      });
    }
    return this.#cluster.update(context, (tx) => {
      removeNode(tx, { node: nodeId, ...options });
    });
  }
}

/** Replaces the join token of a role and returns the new token. */
export function rotateToken(tx: WriteTx, role: 'worker' | 'manager'): string {
  const token = newJoinToken(requireCluster(tx).ca.certificatePem, (count) => randomBytes(count));
  setJoinTokens(tx, { [role]: token });
  return token;
}
