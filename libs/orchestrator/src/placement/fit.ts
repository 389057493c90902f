import { serviceOfTask, type Service, type Task, type TaskReason, type Volume } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { demandOf } from '../scheduler/demand.ts';
import { FILTERS } from '../scheduler/filters.ts';
import { NodeSet } from '../scheduler/node-set.ts';
import { claimsOf, identityOf, type SlotSpec } from '../volumes/claims.ts';
import { isBinding, locate, type Location } from '../volumes/locate.ts';
import { VolumeIndex } from '../volumes/volume-index.ts';
import { WAIT, nodeNames } from '../volumes/wait-reasons.ts';

/** How one node fits a task. It fits if `lacks` is empty. */
export interface NodeFit {
  readonly nodeId: string;
  readonly lacks: readonly TaskReason[];
  readonly freeNanoCpus: number;
  readonly freeMemoryBytes: number;
}

type FitTask = SlotSpec & Partial<Pick<Task, 'nodeId' | 'specVersion'>>;

/**
 * Evaluates every filter on every node, whereas the scheduler stops at a node's first failed filter. Reads all tasks,
 * so use it for diagnostics, not in control loops.
 */
export function fitsOf(tx: ReadTx, service: Service, task: FitTask): NodeFit[] {
  const nodes = NodeSet.fromStore(tx);
  const demand = nodes.withAddressHolders(demandOf(tx, serviceOfTask(service, task), task));
  const filters = FILTERS.filter((filter) => filter.appliesTo(demand));
  const locations = locationsOf(tx, service, task);
  return [...nodes.all()].map((info) => ({
    nodeId: info.id,
    lacks: [
      ...filters
        .filter((filter) => !filter.fits(demand, info))
        .map((filter) => withServiceName(tx, filter.reason(demand, [info], nodes.size))),
      ...locations.flatMap((location) => volumeRejection(location, info.id) ?? []),
    ],
    freeNanoCpus: Math.max(0, info.freeNanoCpus),
    freeMemoryBytes: Math.max(0, info.freeMemoryBytes),
  }));
}

interface ClaimLocation extends Location {
  /** The copies that hold the task's data. */
  readonly local: readonly Volume[];
}

function locationsOf(tx: ReadTx, service: Service, task: FitTask): ClaimLocation[] {
  const index = new VolumeIndex(tx);
  const node = tx.get('node', task.nodeId ?? '');
  return claimsOf(service, task, node && identityOf(node)).map((claim) => {
    const location = locate(index, { service, task, claim });
    return { ...location, local: (location.required ?? []).filter((copy) => isBinding(claim, copy)) };
  });
}

/** Why one volume rules out a node. Volume failover is ignored: a node without the data is never recommended. */
function volumeRejection(
  { wait, required = [], excluded = [] }: Location,
  nodeId: string,
): TaskReason | undefined {
  if (wait !== undefined) {
    return wait.reason;
  }
  const stale = excluded.find((copy) => copy.nodeId === nodeId);
  if (stale !== undefined) {
    return WAIT.stale(stale.name, [stale]).reason;
  }
  const [first] = required;
  return first === undefined || required.some((copy) => copy.nodeId === nodeId)
    ? undefined
    : { code: 'sched.volumeElsewhere', params: { volume: first.name, nodes: nodeNames(required) } };
}

/** Whether a task has data that only some nodes hold, or waits for such data. */
export function hasLocalData(tx: ReadTx, service: Service, task: FitTask): boolean {
  return locationsOf(tx, service, task).some(({ local, wait }) => local.length > 0 || wait !== undefined);
}

/** Replaces the ID of a conflicting service in a filter's reason with its name. */
export function withServiceName(tx: ReadTx, reason: TaskReason): TaskReason {
  const serviceId = reason.params?.['service'];
  const name = serviceId === undefined ? undefined : tx.get('service', serviceId)?.spec.name;
  return name === undefined ? reason : { ...reason, params: { ...reason.params, service: name } };
}
