// The console imports this module, so it must not load zod.
import type { Mount } from '../containers/container-spec.ts';
import { dataDirectoryOf } from '../volumes/data-directories.ts';
import { runsOncePerSlot } from './at-most-once.ts';
import { foundMountsOf } from './found-data.ts';
import { hasPeerDiscovery } from './peer-discovery.ts';
import type { Service, ServiceSpec, UpdateConfig } from './service.ts';
import { isSidecar } from './sidecar.ts';
import { mountStorageOf, needsExclusiveWriter } from './volume-storage.ts';

type Order = NonNullable<UpdateConfig['order']>;
export type RolloutPhase = 'update' | 'rollback';
export type OrderSource = Pick<
  Service,
  'spec' | 'lastGood' | 'prefersStartFirst' | 'hasExclusiveSidecar' | 'foundData'
>;

/** Whether a task and its replacement mount the same data. It avoids `volumeClaimsOf`, which needs the template engine. */
function isShared({ type, source = '' }: Mount, { labels }: ServiceSpec): boolean {
  // A name that contains the task id is different for every task.
  return type === 'volume'
    ? source !== '' && !/\.Task\.(?:ID|Name)/.test(source)
    : type === 'bind' && dataDirectoryOf(source, labels) !== undefined;
}

function hasExclusiveVolume(spec: ServiceSpec): boolean {
  return (spec.task.container.mounts ?? []).some(
    (mount) =>
      mount.readOnly !== true &&
      isShared(mount, spec) &&
      needsExclusiveWriter(mountStorageOf(mount, spec.labels), spec),
  );
}

/** Returns the anonymous volumes and host paths with data that two tasks of a slot must not write at the same time. */
export function exclusiveFoundMounts({ spec, foundData }: Pick<Service, 'spec' | 'foundData'>): Mount[] {
  return foundMountsOf(spec.task.container.mounts, foundData).filter((mount) =>
    needsExclusiveWriter(mountStorageOf(mount, spec.labels), spec),
  );
}

/** Whether peers know a task by its slot, so that two tasks of a slot would be the same member. */
export function hasSlotIdentity(spec: ServiceSpec): boolean {
  const { hostname = '', env = [] } = spec.task.container;
  return hasPeerDiscovery(spec) || [hostname, ...env].some((text) => /\{\{[^}]*\.Task\.Slot/.test(text));
}

/** A writable bind mount may hold a database. A socket holds no data. */
const mayHoldData = ({ type, readOnly, source = '' }: Mount): boolean =>
  type === 'bind' && readOnly !== true && !source.endsWith('.sock');

/** Whether two tasks of a slot may contend for something. */
export function hasExclusiveResource(spec: ServiceSpec): boolean {
  const { container, resources, placement } = spec.task;
  return (
    hasExclusiveVolume(spec) ||
    hasSlotIdentity(spec) ||
    (placement?.maxReplicasPerNode ?? 0) > 0 ||
    (container.mounts ?? []).some(mayHoldData) ||
    [container.hostAccess?.devices, resources?.reservations?.generic].some((list = []) => list.length > 0) ||
    (spec.endpoint?.ports ?? []).some(
      ({ publishMode, publishedPort = 0 }) => publishMode === 'host' && publishedPort > 0,
    )
  );
}

/** Returns the order of a phase that names none. A resource that the last good revision lacks is not contended. */
export function defaultOrderOf(
  { spec, lastGood, prefersStartFirst, foundData }: OrderSource,
  phase: RolloutPhase,
): Order {
  const mayOverlap =
    prefersStartFirst === true &&
    !mustNotOverlap(spec, foundData) &&
    (phase === 'update' || spec.update?.order !== 'stop-first') &&
    !(hasExclusiveResource(spec) && hasExclusiveResource(lastGood?.spec ?? spec));
  return mayOverlap ? 'start-first' : 'stop-first';
}

/** Whether two tasks of a slot must never run at the same time. */
export const mustNotOverlap = (spec: ServiceSpec, foundData?: Service['foundData']): boolean =>
  runsOncePerSlot(spec) || hasExclusiveVolume(spec) || exclusiveFoundMounts({ spec, foundData }).length > 0;

/** Returns the order that is in effect. It is `stop-first`, whatever the spec says, if two tasks must not overlap. */
export function updateOrderOf(
  service: OrderSource & Pick<Service, 'updateStatus'>,
  phase: RolloutPhase,
): Order {
  const isFull = service.updateStatus?.lacksSpareCapacity === true;
  const order = service.spec[phase]?.order ?? (isFull ? 'stop-first' : defaultOrderOf(service, phase));
  // Two tasks of a sidecar would listen on the same ports.
  const isForSidecar = service.hasExclusiveSidecar === true || isSidecar(service.spec);
  return order === 'start-first' && (isForSidecar || mustNotOverlap(service.spec, service.foundData))
    ? 'stop-first'
    : order;
}
