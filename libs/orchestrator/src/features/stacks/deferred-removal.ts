import { runsOncePerSlot, liveSpecs, type Service, type ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { hasStaticPort } from '../../placement/allocator/ports.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { forecastTasks } from '../forecast/forecast.ts';
import { domainNamesOf } from '../routes/served-routes.ts';

/** Returns the published ports and the writable storage of a spec, which two releases cannot share. */
function exclusiveResourcesOf({ endpoint, task }: ServiceSpec): string[] {
  const ports = (endpoint?.ports ?? []).filter(hasStaticPort);
  const mounts = (task.container.mounts ?? []).filter(
    ({ source = '', readOnly }) => source !== '' && readOnly !== true && !source.endsWith('.sock'),
  );
  return [
    ...ports.map(({ protocol, publishedPort }) => `${protocol} ${String(publishedPort)}`),
    ...mounts.map(({ type, source = '' }) => `${type} ${source}`),
  ];
}

/** Returns the dropped services whose port or volume the new release takes over. What was shared before does not count. */
export function displacedServices(
  tx: ReadTx,
  dropped: readonly Service[],
  specs: readonly ServiceSpec[],
): Service[] {
  const taken = new Set(
    (dropped.length === 0 ? [] : specs).flatMap((spec) => {
      const existing = tx.byName('service', spec.name);
      const held = existing === undefined ? [] : exclusiveResourcesOf((existing.lastGood ?? existing).spec);
      // A domain returns to the service that has ceded it only when its new holder is gone.
      const reclaimed = domainNamesOf(routesOf(spec)).filter((domain) =>
        existing?.handover?.ceded.includes(domain),
      );
      return [...reclaimed, ...exclusiveResourcesOf(spec).filter((resource) => !held.includes(resource))];
    }),
  );
  return dropped.filter((service) =>
    liveSpecs(service)
      .flatMap((spec) => [...exclusiveResourcesOf(spec), ...domainNamesOf(routesOf(spec))])
      .some((resource) => taken.has(resource)),
  );
}

interface Rollout {
  readonly before: Service | undefined;
  readonly after: Service;
}

/**
 * Returns the dropped services that keep running until the new release is live. A job or an at-most-once service does
 * not, because it would run twice after a rename.
 */
export function servicesToDefer(
  tx: WriteTx,
  dropped: readonly Service[],
  rollouts: readonly Rollout[],
): Service[] {
  const serving = dropped.filter(
    ({ id, spec, jobIteration, stopped }) =>
      jobIteration === undefined &&
      stopped === undefined &&
      !runsOncePerSlot(spec) &&
      tx.hasTask(id, ({ startedAtMs }) => startedAtMs !== undefined),
  );
  const evicted = evictedForCapacity(tx, serving, rollouts);
  return serving.filter((service) => !evicted.includes(service));
}

/** Each check is a forecast of the entire release. */
const CAPACITY_CHECKS_MAX = 16;

/** Returns the services whose reservations the release needs. A release that does not fit anyway evicts none. */
function evictedForCapacity(
  tx: WriteTx,
  serving: readonly Service[],
  rollouts: readonly Rollout[],
): Service[] {
  const fitsWithout = (services: readonly Service[]): boolean => {
    const context = { nodes: NodeSet.fromTotals(tx), index: new VolumeIndex(tx) };
    services.forEach(({ id }) => context.nodes.unplaceService(tx, id));
    return rollouts.every(
      ({ before, after }) => forecastTasks(tx, before, after, context).waiting === undefined,
    );
  };
  let evicted = serving.filter(({ spec }) => spec.task.resources?.reservations !== undefined);
  if (evicted.length === 0 || fitsWithout([]) || !fitsWithout(evicted)) {
    return [];
  }
  for (const service of evicted.slice(0, CAPACITY_CHECKS_MAX)) {
    const others = evicted.filter((other) => other !== service);
    evicted = fitsWithout(others) ? others : evicted;
  }
  return evicted;
}
