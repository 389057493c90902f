import { serviceOfTask, type Service, type TaskReason } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { demandOf } from '../../placement/scheduler/demand.ts';
import { FILTERS } from '../../placement/scheduler/filters.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { withSidecars } from './sidecar-demand.ts';
import { locationsOf, volumeRejection, type FitTask } from './volume-fit.ts';

/** How one node fits a task. It fits if `lacks` is empty. */
export interface NodeFit {
  readonly nodeId: string;
  readonly lacks: readonly TaskReason[];
  readonly freeNanoCpus: number;
  readonly freeMemoryBytes: number;
}

/** Evaluates every filter on every node, whereas the scheduler stops at a node's first failed filter. */
export function fitsOf(tx: ReadTx, service: Service, task: FitTask): NodeFit[] {
  const nodes = NodeSet.fromTotals(tx);
  nodes.track(tx, service.id);
  const index = new VolumeIndex(tx);
  const sidecars = tx
    .sidecarsOf(service.spec.name)
    .map(({ id, spec, specVersion }) => ({ ...task, serviceId: id, spec: spec.task, specVersion }));
  const demand = nodes.withAddressHolders(
    withSidecars(index, demandOf(tx, serviceOfTask(service, task), task), sidecars),
  );
  const filters = FILTERS.filter((filter) => filter.appliesTo(demand));
  const locations = locationsOf(index, service, task);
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

/** Whether a task has data that only some nodes hold, or waits for such data. */
export function hasLocalData(tx: ReadTx, service: Service, task: FitTask): boolean {
  return locationsOf(new VolumeIndex(tx), service, task).some(
    ({ local, wait }) => local.length > 0 || wait !== undefined,
  );
}

/** Replaces the ID of a conflicting service in a filter's reason with its name. */
export function withServiceName(tx: ReadTx, reason: TaskReason): TaskReason {
  const serviceId = reason.params?.['service'];
  const name = serviceId === undefined ? undefined : tx.get('service', serviceId)?.spec.name;
  return name === undefined ? reason : { ...reason, params: { ...reason.params, service: name } };
}
