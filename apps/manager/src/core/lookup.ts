import { oneOffKindOf, type Node, type Task } from '@skep/model';
import { resolveNode } from '@skep/orchestrator/core/commands/resolve';
import { slotKeyOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** Finds a node by ID, name or hostname. `self` is this manager. @throws SwarmError `not_found`. */
export function findNode(tx: ReadTx, ref: string, selfId: string): Node {
  return resolveNode(tx, ref === 'self' ? selfId : ref);
}

export function nodeName(node: Node): string {
  const name = node.spec.name ?? '';
  return name === '' ? (node.description?.hostname ?? node.id) : name;
}

/** Returns a name such as `web.3`. Tasks of global services have the node instead of the slot. */
export function taskName(task: Task): string {
  return `${task.serviceName}.${oneOffKindOf(task) ?? slotKeyOf(task)}`;
}
