// Binds slots to the data that nodes report in `TaskStatus.localData`.
import { isDeepEqual } from '@skep/kernel';
import {
  compareTaskStates,
  isDataDirectory,
  isLostTask,
  isNodeLocal,
  liveSpecs,
  type Service,
  type Task,
  type Volume,
  type VolumeClaim,
} from '@skep/model';
import { parseSlotVolume, type FoundData } from '@skep/model/found-data';
import { wantsVolumeSet } from '@skep/model/replication';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { ReadTx, WriteTx } from '@skep/store';

import { claimsOf, identityOf, type NodeIdentity, type SlotSpec } from '../../core/tasks/claims.ts';
import { byNewest, isActive, isAlive } from '../../core/tasks/slot.ts';
import { isBinding } from './locate.ts';
import { VolumeIndex, hasUser } from './volume-index.ts';

/** A successor that has run for this long is the slot's task, whatever an older one reports. */
const SUCCESSOR_SETTLED_MS = 60_000;

/**
 * Whether a binding waits for the next deploy of a service. A host path could keep its tasks from failing over, and a
 * further volume would restart a replicated database.
 */
const isDeferred = ({ hasSafeDefaults, spec }: Service, name: string): boolean =>
  hasSafeDefaults !== true &&
  (isDataDirectory(name) || wantsVolumeSet(spec.labels) || hasAutomaticFailover(spec));

/** Whether the next deploy of a service binds one of its slots. */
export function hasDeferredData(service: Service, tx: ReadTx): boolean {
  return tx
    .tasksByService(service.id)
    .some(
      (task) => isAlive(task) && task.status.localData?.some((name) => isDeferred(service, name)) === true,
    );
}

/** Returns the claim that a slot would have on a name, if its spec can lead to that name. */
function claimFor(
  service: Service,
  task: SlotSpec,
  node: NodeIdentity,
  name: string,
): VolumeClaim | undefined {
  const target = parseSlotVolume(name)?.target;
  const foundData = {
    volumes: target === undefined ? [] : [target],
    paths: isDataDirectory(name)
      ? (task.spec.container.mounts ?? []).flatMap(({ source }) => source ?? [])
      : [],
  };
  if (foundData.volumes.length + foundData.paths.length === 0) {
    return undefined;
  }
  const claim = claimsOf({ ...service, foundData }, task, node).find((each) => each.name === name);
  return claim?.isFound === true && isNodeLocal(claim) ? claim : undefined;
}

/** Returns the found claims of a service on a copy that it is bound to. */
function claimsOnCopy(
  tx: ReadTx,
  service: Service,
  { name, nodeId, nodeName, users = [] }: Volume,
): VolumeClaim[] {
  const node = { id: nodeId, hostname: tx.get('node', nodeId)?.description?.hostname ?? nodeName };
  const { slot = 0 } = users.find((user) => user.service === service.spec.name) ?? {};
  return liveSpecs(service).flatMap(
    (spec) => claimFor({ ...service, spec }, { spec: spec.task, slot }, node, name) ?? [],
  );
}

/** Derives `Service.foundData` from the bindings, which outlive the service. */
function foundDataOf(tx: ReadTx, service: Service): FoundData | undefined {
  const claims = tx
    .find('volume', 'user', service.spec.name)
    .flatMap((copy) => claimsOnCopy(tx, service, copy));
  const volumes = claims.flatMap(({ name }) =>
    isDataDirectory(name) ? [] : (parseSlotVolume(name)?.target ?? []),
  );
  const paths = claims.flatMap(({ name, mount }) => (isDataDirectory(name) ? (mount.source ?? []) : []));
  return claims.length === 0
    ? undefined
    : { volumes: [...new Set(volumes)].sort(), paths: [...new Set(paths)].sort() };
}

function writeFoundData(tx: WriteTx, service: Service): Service {
  const foundData = foundDataOf(tx, service);
  return isDeepEqual(foundData, service.foundData) ? service : tx.patch('service', service.id, { foundData });
}

function successorsOf(tx: ReadTx, task: Task): Task[] {
  return tx
    .tasksBySlot(task.serviceId, task.slot === 0 ? (task.nodeId ?? '') : task.slot)
    .filter(
      (other) => other.id !== task.id && byNewest(other, task) < 0 && isActive(other) && isAlive(other),
    );
}

/** Binds the slot of a task to data on its node, unless the slot has other data. Returns whether it did. */
function bindData(
  tx: WriteTx,
  index: VolumeIndex,
  { service, task }: { readonly service: Service; readonly task: Task },
  name: string,
): boolean {
  const node = tx.get('node', task.nodeId ?? '');
  const user = { service: service.spec.name, slot: task.slot };
  const copy = index.copyOn(task.nodeId ?? '', name);
  if (node === undefined || (copy !== undefined && (hasUser(copy, user) || copy.stale !== undefined))) {
    return false;
  }
  const claim = isDeferred(service, name) ? undefined : claimFor(service, task, identityOf(node), name);
  const successors = successorsOf(tx, task);
  if (
    claim === undefined ||
    !isBinding(claim, copy) ||
    (task.slot > 0 && index.copies(name).some((other) => hasUser(other, user))) ||
    successors.some(({ startedAtMs = tx.nowMs }) => tx.nowMs - startedAtMs > SUCCESSOR_SETTLED_MS)
  ) {
    return false;
  }
  index.bind(service, task.slot, { name, nodeId: node.id });
  // A successor has the data if it sees the same host path, or if the node has given it the volume.
  const hasData = ({ nodeId, status }: Task): boolean =>
    nodeId === node.id && (isDataDirectory(name) || status.localData?.includes(name) === true);
  successors
    .filter((other) => compareTaskStates(other.status.state, 'assigned') >= 0 && !hasData(other))
    .forEach((other) => restartWithData(tx, other, name));
  return true;
}

function restartWithData(tx: WriteTx, { id, status }: Task, volume: string): void {
  tx.patch('task', id, { desiredState: 'shutdown', isInterrupted: true }, { when: { lostAtMs: null } });
  tx.setTaskStatus(id, { ...status, reason: { code: 'volume.found', params: { volume } } });
}

/**
 * Applies the data that a new status of a task adds. It belongs in the transaction of that status, so that no successor
 * starts without data that the task wrote while it stopped.
 */
export function recordFoundData(tx: WriteTx, before: Task): void {
  const task = tx.get('task', before.id);
  const added = task?.status.localData?.filter((name) => before.status.localData?.includes(name) !== true);
  if (task === undefined || added === undefined || added.length === 0 || isLostTask(task)) {
    return;
  }
  const service = tx.get('service', task.serviceId);
  const index = new VolumeIndex(tx);
  if (
    service === undefined ||
    added.filter((name) => bindData(tx, index, { service, task }, name)).length === 0
  ) {
    return;
  }
  index.write(tx);
  const claims = claimsOf(service, task);
  if (!added.every((name) => claims.some((claim) => claim.name === name))) {
    writeFoundData(tx, service);
  }
}

/** Binds the data of running tasks that has no binding yet, updates `Service.foundData`, and returns the service. */
export function syncFoundData(tx: WriteTx, service: Service, index = new VolumeIndex(tx)): Service {
  if (service.pendingDelete === true) {
    return service;
  }
  for (const task of tx.tasksByService(service.id)) {
    const { localData } = task.status;
    // On any other node, an operator may have removed the binding on purpose.
    if (
      localData !== undefined &&
      isActive(task) &&
      isAlive(task) &&
      tx.get('node', task.nodeId ?? '')?.status.state === 'ready'
    ) {
      localData.forEach((name) => bindData(tx, index, { service, task }, name));
    }
  }
  index.write(tx);
  return writeFoundData(tx, service);
}
