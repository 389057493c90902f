import type { AssignmentView } from './assignment-view.ts';
import { isLive, networkIdsOf } from './wire-objects.ts';

/** The networks, secrets and configs that a node's tasks and standalone containers use. */
export interface NodeScope {
  readonly networkIds: ReadonlySet<string>;
  readonly secretIds: ReadonlySet<string>;
  readonly configIds: ReadonlySet<string>;
}

export function scopeOf(view: AssignmentView, nodeId: string): NodeScope {
  const networkIds = new Set<string>();
  const secretIds = new Set<string>();
  const configIds = new Set<string>();
  for (const network of view.tx.list('network')) {
    if (network.spec.ingress === true) {
      networkIds.add(network.id);
    }
  }
  for (const task of view.tx.tasksByNode(nodeId)) {
    if (!isLive(task)) {
      continue;
    }
    networkIdsOf(task).forEach((id) => networkIds.add(id));
    task.spec.container.secrets?.forEach(({ secretId }) => secretIds.add(secretId));
    task.spec.container.configs?.forEach(({ configId }) => configIds.add(configId));
  }
  for (const attachment of view.tx.list('attachment')) {
    if (attachment.nodeId === nodeId) {
      networkIdsOf(attachment).forEach((id) => networkIds.add(id));
    }
  }
  return { networkIds, secretIds, configIds };
}
