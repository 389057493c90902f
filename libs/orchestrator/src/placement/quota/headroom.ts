// Controllers grow a service only as far as the quota allows, so that admission never has to reject them.
import {
  isSidecar,
  type Node,
  type ProjectQuota,
  type QuotaResource,
  type QuotaUsage,
  type Service,
} from '@skep/model';
import { projectOf, type ReadTx } from '@skep/store';

import { isGlobal } from '../../core/tasks/claims.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { allowedNodes, usedNodesOf } from './project-nodes.ts';
import { QUOTA_RESOURCES, UsageMeter, limitsUsage, quotaStateOf, sumUsage, taskUsage } from './usage.ts';

interface Headroom {
  /** The number of additional tasks that fit. */
  readonly tasks: number;
  /** The resource that runs out first. */
  readonly resource: QuotaResource;
}

function headroomOf(quota: ProjectQuota, used: QuotaUsage, perTask: QuotaUsage): Headroom {
  return QUOTA_RESOURCES.filter((resource) => perTask[resource] > 0)
    .map((resource) => {
      const free = Math.max(0, (quota[resource] ?? Infinity) - used[resource]);
      return { resource, tasks: Math.floor(free / perTask[resource]) };
    })
    .reduce((a, b) => (b.tasks < a.tasks ? b : a), { resource: 'tasks', tasks: Infinity });
}

const withSidecars = (tx: ReadTx, service: Service): Service[] => [
  service,
  ...tx.sidecarsOf(service.spec.name),
];

/** Returns how many replicas the quota lets a replicated service add. */
export function replicaHeadroom(tx: ReadTx, service: Service): number {
  const project = projectOf(tx, service.spec.name);
  const quota = tx.get('project', project)?.quota;
  if (quota === undefined || !limitsUsage(quota)) {
    return Infinity;
  }
  const lacksLimit = (['nanoCpus', 'memoryBytes'] as const).some(
    (each) => quota[each] !== undefined && (service.spec.task.resources?.limits?.[each] ?? 0) === 0,
  );
  const meter = new UsageMeter(tx, quota);
  const state = quotaStateOf(tx, project);
  const perTask = withSidecars(tx, service).map(({ spec }) => taskUsage(spec.task));
  return lacksLimit ? 0 : headroomOf(quota, meter.total(state), sumUsage(perTask)).tasks;
}

/** The nodes on which the quota lets a service have tasks. */
interface QuotaNodes {
  readonly nodes: readonly Node[];
  /** Present if a global service selects more nodes than the quota has capacity for. */
  readonly shortage?: { readonly resource: QuotaResource; readonly nodes: readonly Node[] };
}

/**
 * A global service keeps the nodes that it has used, and gets others as far as the quota allows. It has no pending tasks
 * for the rest, because those would block its updates.
 */
export function quotaNodesOf(tx: ReadTx, service: Service): QuotaNodes {
  const nodes = allowedNodes(tx, service);
  const project = projectOf(tx, service.spec.name);
  const quota = tx.get('project', project)?.quota;
  if (quota === undefined || !limitsUsage(quota) || !isGlobal(service) || isSidecar(service.spec)) {
    return { nodes };
  }
  const used = usedNodesOf(tx, service.id);
  const added = nodes
    .filter((node) => !used.has(node.id) && matchesPlacement(node, service.spec.task))
    .filter(({ status, spec }) => status.state === 'ready' && spec.availability === 'active')
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  if (added.length === 0) {
    return { nodes };
  }
  const { resource, tasks } = headroomOf(
    quota,
    new UsageMeter(tx, quota, 'placed').total(quotaStateOf(tx, project)),
    sumUsage(withSidecars(tx, service).map(({ spec }) => taskUsage(spec.task))),
  );
  const denied = new Set(added.slice(tasks));
  return denied.size === 0
    ? { nodes }
    : { nodes: nodes.filter((node) => !denied.has(node)), shortage: { resource, nodes: [...denied] } };
}
