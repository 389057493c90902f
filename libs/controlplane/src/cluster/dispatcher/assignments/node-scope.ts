import type { AssignmentView } from './assignment-view.ts';
import { isLive, networkIdsOf } from './wire-objects.ts';

/** The networks, secrets and configs that a node's tasks and standalone containers use. */
export interface NodeScope {
  /** The IDs of its live tasks and its standalone containers. */
  readonly memberIds: readonly string[];
  readonly networkIds: ReadonlySet<string>;
  readonly secretIds: ReadonlySet<string>;
  readonly configIds: ReadonlySet<string>;
}

export function scopeOf(view: AssignmentView, nodeId: string): NodeScope {
  const memberIds: string[] = [];
  const networkIds = new Set<string>();
  const secretIds = new Set<string>();
  const configIds = new Set<string>();
  const ingress = view.tx.ingressNetwork();
  if (ingress !== undefined) {
    networkIds.add(ingress.id);
  }
  for (const task of view.tx.tasksByNode(nodeId)) {
    if (!isLive(task)) {
      continue;
    }
    memberIds.push(task.id);
    networkIdsOf(task).forEach((id) => networkIds.add(id));
    task.spec.container.secrets?.forEach(({ secretId }) => secretIds.add(secretId));
    task.spec.container.configs?.forEach(({ configId }) => configIds.add(configId));
  }
  for (const attachment of view.tx.find('attachment', 'node', nodeId)) {
    memberIds.push(attachment.id);
    networkIdsOf(attachment).forEach((id) => networkIds.add(id));
  }
  return { memberIds, networkIds, secretIds, configIds };
}
