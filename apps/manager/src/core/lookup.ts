import type { Node, Task } from '@skep/model';
import { resolveNode } from '@skep/orchestrator/control/resolve';
import { slotKeyOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** A node by id, name or host name; `self` is the node that answers. @throws SwarmError `not_found`. */
export function findNode(tx: ReadTx, ref: string, selfId: string): Node {
  return resolveNode(tx, ref === 'self' ? selfId : ref);
}

/** The name people call a node by. */
export function nodeName(node: Node): string {
  const name = node.spec.name ?? '';
  return name === '' ? (node.description?.hostname ?? node.id) : name;
}

/** `web.3`; tasks of global services carry the node. */
export function taskName(task: Task): string {
  return `${task.serviceName}.${slotKeyOf(task)}`;
}
