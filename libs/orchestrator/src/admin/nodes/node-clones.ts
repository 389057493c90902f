import { SwarmError, defined } from '@skep/kernel';
import type { Node } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { resolveNode } from '../../core/commands/resolve.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';

const REJECTED_MAX = 64;

/** Returns the record of a node's clones in which `addr` is the real host, and `cloneAddr` is not. */
export function withClone({ clones }: Node, addr: string, cloneAddr: string): NonNullable<Node['clones']> {
  const rejected = [...new Set([...(clones?.rejected ?? []), cloneAddr])];
  return { addr, rejected: rejected.filter((each) => each !== addr && each !== '').slice(-REJECTED_MAX) };
}

export interface AcceptCloneInput {
  readonly node: string;
  /** Required if several hosts are rejected. */
  readonly addr?: string | undefined;
}

/**
 * Makes a rejected host the node. The host that it replaces is rejected from then on, because its data falls behind.
 * @throws SwarmError `not_found`, `invalid_argument`, or `failed_precondition` unless the node is down and has a clone.
 */
export function acceptClone(tx: WriteTx, input: AcceptCloneInput): Node {
  const node = resolveNode(tx, input.node);
  const name = nameOfNode(node);
  const { addr: former = '', rejected = [] } = node.clones ?? {};
  if (rejected.length === 0) {
    throw new SwarmError('failed_precondition', `node ${name} has no rejected clone`);
  }
  const addr = input.addr ?? (rejected.length === 1 ? rejected[0] : undefined);
  if (addr === undefined || !rejected.includes(addr)) {
    throw invalidField('addr', `select one of the rejected hosts with --addr: ${rejected.join(', ')}`);
  }
  if (node.status.state !== 'down') {
    throw new SwarmError(
      'failed_precondition',
      `node ${name} is ${node.status.state}; shut down the host at ${former}, wait until the node is down, then try again`,
    );
  }
  const conditions = node.status.conditions?.filter(({ kind }) => kind !== 'cloned') ?? [];
  return tx.update('node', {
    ...node,
    clones: withClone(node, addr, former),
    status: defined<Node['status']>({
      ...node.status,
      conditions: conditions.length === 0 ? undefined : conditions,
    }),
  });
}
