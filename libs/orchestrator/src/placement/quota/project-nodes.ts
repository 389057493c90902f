import type { Node, ProjectQuota, Service, ServiceSpec } from '@skep/model';
import { projectOf, type ReadTx } from '@skep/store';

import { isGlobal, serviceClaims } from '../../core/tasks/claims.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';

/** Returns the quota of the project that owns a name. */
export const quotaOfName = (tx: ReadTx, name: string): ProjectQuota | undefined =>
  tx.get('project', projectOf(tx, name))?.quota;

/** Whether a node matches the node constraints of a quota. */
export function isProjectNode({ nodeConstraints }: ProjectQuota, node: Node): boolean {
  return matchesPlacement(node, { placement: { constraints: nodeConstraints } });
}

/** Returns the IDs of the nodes that a service runs on, or ran on according to its task history. */
export function usedNodesOf(tx: ReadTx, serviceId: string): Set<string> {
  return new Set(tx.tasksByService(serviceId).flatMap(({ nodeId }) => nodeId ?? []));
}

/** Whether the placement constraints of a spec select nodes, none of which the quota allows. */
export function hasOnlyForeignNodes(quota: ProjectQuota, spec: ServiceSpec, nodes: readonly Node[]): boolean {
  const matching = nodes.filter((node) => matchesPlacement(node, spec.task));
  return matching.length > 0 && !matching.some((node) => isProjectNode(quota, node));
}

/** The nodes that a project's quota allows for a service. */
export interface ProjectNodes {
  readonly project: string;
  readonly constraints: readonly string[];
  readonly allows: (node: Node) => boolean;
}

/**
 * Returns undefined if the project may use all nodes. A service that cannot move keeps the nodes that it has used, so
 * that new constraints never block its restart.
 */
export function projectNodesOf(tx: ReadTx, service: Service): ProjectNodes | undefined {
  const project = projectOf(tx, service.spec.name);
  const quota = tx.get('project', project)?.quota;
  if (quota?.nodeConstraints === undefined) {
    return undefined;
  }
  let kept: ReadonlySet<string> | undefined;
  const keptNodes = (): ReadonlySet<string> => {
    const target = targetServiceOf(tx, service.spec);
    const isBound =
      target !== undefined ||
      isGlobal(service) ||
      serviceClaims(service).length > 0 ||
      hasOnlyForeignNodes(quota, service.spec, tx.list('node'));
    return isBound ? usedNodesOf(tx, (target ?? service).id) : new Set();
  };
  const matches = new Map<string, boolean>();
  const allows = (node: Node): boolean => {
    const isAllowed =
      matches.get(node.id) ?? (isProjectNode(quota, node) || (kept ??= keptNodes()).has(node.id));
    matches.set(node.id, isAllowed);
    return isAllowed;
  };
  return { project, constraints: quota.nodeConstraints, allows };
}

/** Returns the nodes on which the quota lets a service run. */
export function allowedNodes(tx: ReadTx, service: Service): Node[] {
  const allows = projectNodesOf(tx, service)?.allows;
  return allows === undefined ? tx.list('node') : tx.list('node').filter(allows);
}
