import type { Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { resolveNode } from '../../core/commands/resolve.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';

/** Resolves the node for a copy. If several nodes have the name, chooses the one that is ready. */
export function resolveTarget(tx: ReadTx, ref: string | undefined): Node | undefined {
  if (ref === undefined) {
    return undefined;
  }
  const [ready, ...others] = readyNodesNamed(tx, ref);
  return ready !== undefined && others.length === 0 ? ready : resolveNode(tx, ref);
}

export function readyNodesNamed(tx: ReadTx, name: string): Node[] {
  return tx.list('node').filter(({ id, status }) => status.state === 'ready' && nodeTitle(tx, id) === name);
}
