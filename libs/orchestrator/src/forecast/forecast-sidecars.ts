import { isUpdating, type Service } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { withSidecars } from '../placement/sidecar-demand.ts';
import { demandOf, type Demand } from '../scheduler/demand.ts';
import { targetServiceOf } from '../tasks/sidecars.ts';
import { isActive } from '../tasks/slot.ts';
import { concurrentTasks } from '../volumes/claims.ts';
import type { VolumeIndex } from '../volumes/volume-index.ts';

/** Returns the demand of a replicated service, restricted by the placement rules of its sidecars or the nodes of its target. */
export function forecastDemandOf(index: VolumeIndex, service: Service): Demand {
  const { tx } = index;
  const demand = demandOf(tx, service, { spec: service.spec.task });
  const target = targetServiceOf(tx, service.spec);
  if (target !== undefined) {
    const nodeIds = tx
      .tasksByService(target.id)
      .filter(isActive)
      .flatMap(({ nodeId }) => nodeId ?? []);
    const isPlaced = !isUpdating(target) && nodeIds.length >= concurrentTasks(target);
    return isPlaced ? { ...demand, among: (id) => nodeIds.includes(id) } : demand;
  }
  // The forecast of each sidecar accounts for its reservations and volumes.
  const sidecars = tx.sidecarsOf(service.spec.name).map(({ id, specVersion, spec: { task } }) => {
    const spec = { ...task, resources: {}, container: { ...task.container, mounts: [] } };
    return { serviceId: id, specVersion, slot: 1, spec };
  });
  return withSidecars(index, demand, sidecars);
}

/** Returns the number of sidecars that restart only because a task of `target` is replaced. */
export const followerCountOf = (tx: ReadTx, target: Service): number =>
  tx
    .sidecarsOf(target.spec.name)
    .filter((each) => !isUpdating(each) && tx.tasksByService(each.id).some(isActive)).length;
