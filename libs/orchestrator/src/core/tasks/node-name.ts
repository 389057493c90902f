import type { Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

export const nameOfNode = (node: Node): string => node.spec.name ?? node.description?.hostname ?? node.id;

/** Returns a node's display name, such as `worker-2`, or its ID if the node was removed. */
export function nodeTitle(tx: ReadTx, nodeId: string): string {
  const node = tx.get('node', nodeId);
  return node === undefined ? nodeId : nameOfNode(node);
}
