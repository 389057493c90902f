import { isJobMode, type Node, type Service, type Task } from '@skep/model';
import { REBALANCE_MOVES_MAX, type RebalancePlan } from '@skep/model/rebalance';
import type { ReadTx } from '@skep/store';

import { nameOfNode, nodeTitle } from '../../core/tasks/node-name.ts';
import { isActive, isAlive } from '../../core/tasks/slot.ts';
import type { NodeInfo } from '../../placement/scheduler/node-info.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { Balancer } from './balancer.ts';
import { ServiceLayout, moveDemandOf, type PathCache } from './layout.ts';
import { serviceStayReason, taskStayReason } from './movable.ts';

export interface PlanOptions {
  /** Whether the tasks of a service are considered. The others still count as load. */
  readonly isSelected?: (service: Service) => boolean;
  readonly isTarget?: (node: Node) => boolean;
  readonly movesMax?: number;
}

const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b);

/** Computes the moves that even out the cluster. It changes nothing. */
export function planRebalance(tx: ReadTx, options: PlanOptions = {}): RebalancePlan {
  const { isSelected = () => true, isTarget = () => true, movesMax = REBALANCE_MOVES_MAX } = options;
  const nodes = NodeSet.fromStore(tx);
  const loads = new Map<NodeInfo, number>();
  const layouts: ServiceLayout[] = [];
  const reasons = new Map<Task, string>();
  const paths: PathCache = new Map();
  for (const service of tx.list('service').toSorted((a, b) => compareText(a.spec.name, b.spec.name))) {
    const tasks = tx.tasksByService(service.id).filter((task) => isActive(task) && isAlive(task));
    // Jobs end on their own, so moving tasks away from them would be undone later.
    for (const { nodeId = '' } of isJobMode(service.spec.mode) ? [] : tasks) {
      const info = nodes.get(nodeId);
      if (info !== undefined) {
        loads.set(info, (loads.get(info) ?? 0) + 1);
      }
    }
    const layout = isSelected(service) ? layoutOf(tx, { nodes, service, tasks, reasons, paths }) : undefined;
    if (layout !== undefined) {
      layouts.push(layout);
    }
  }
  const before = new Map(loads);
  const targets = [...nodes.all()].filter((info) => info.isReady && isTarget(info.node));
  const balancer = new Balancer({ nodes, layouts, targets, loads, movesMax });
  balancer.run();
  for (const task of balancer.moves.keys()) {
    reasons.delete(task);
  }
  return {
    moves: [...balancer.moves].map(([{ id, serviceId, serviceName, slot, nodeId = '' }, to]) => ({
      taskId: id,
      serviceId,
      service: serviceName,
      slot,
      fromNodeId: nodeId,
      fromNode: nodeTitle(tx, nodeId),
      toNodeId: to.id,
      toNode: nameOfNode(to.node),
    })),
    isTruncated: balancer.isTruncated,
    nodes: [...nodes.all()]
      .map((info) => ({
        id: info.id,
        name: nameOfNode(info.node),
        before: before.get(info) ?? 0,
        after: loads.get(info) ?? 0,
      }))
      .sort((a, b) => compareText(a.name, b.name)),
    staying: groupReasons(reasons),
  };
}

interface LayoutInput {
  readonly nodes: NodeSet;
  readonly service: Service;
  readonly tasks: readonly Task[];
  readonly paths: PathCache;
  /** Receives the reason for which each task stays if the plan does not move it. */
  readonly reasons: Map<Task, string>;
}

function layoutOf(
  tx: ReadTx,
  { nodes, service, tasks, reasons, paths }: LayoutInput,
): ServiceLayout | undefined {
  const common = serviceStayReason(tx, service);
  if (common !== undefined) {
    tasks.forEach((task) => reasons.set(task, common));
    return undefined;
  }
  const demand = moveDemandOf(tx, nodes, service);
  // A single task satisfies every spread preference.
  const layout = new ServiceLayout(tasks.length > 1 ? demand : { ...demand, spread: [] }, paths);
  for (const task of tasks.toSorted((a, b) => a.slot - b.slot)) {
    const info = nodes.get(task.nodeId ?? '');
    const reason = taskStayReason(tx, task);
    reasons.set(task, reason ?? 'placed');
    if (info !== undefined) {
      layout.count(info, 1);
    }
    if (info !== undefined && reason === undefined) {
      layout.add(info, task);
    }
  }
  return layout;
}

function groupReasons(reasons: ReadonlyMap<Task, string>): RebalancePlan['staying'] {
  const groups = new Map<string, RebalancePlan['staying'][number]>();
  for (const [{ serviceId, serviceName }, reason] of reasons) {
    const key = `${serviceId}/${reason}`;
    groups.set(key, { service: serviceName, reason, count: (groups.get(key)?.count ?? 0) + 1 });
  }
  return [...groups.values()];
}
