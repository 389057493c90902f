import { sidecarTargetOf, type Service, type ServiceSpec, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Returns the target of a sidecar, if it exists. */
export function targetServiceOf(tx: ReadTx, { task }: ServiceSpec): Service | undefined {
  const name = sidecarTargetOf(task);
  const target = name === undefined ? undefined : tx.byName('service', name);
  // The lookup ignores case, and the index of sidecars does not.
  return target?.spec.name === name ? target : undefined;
}

/** Returns the tasks of all sidecars in a task's network namespace, including their history. */
export function sidecarTasksOf(tx: ReadTx, target: Task): Task[] {
  return tx
    .sidecarsOf(target.serviceName)
    .flatMap(({ id }) => tx.tasksBySlot(id, target.slot))
    .filter(({ targetTaskId }) => targetTaskId === target.id);
}

export const targetTaskOf = (tx: ReadTx, { targetTaskId }: Pick<Task, 'targetTaskId'>): Task | undefined =>
  targetTaskId === undefined ? undefined : tx.get('task', targetTaskId);

/** Gives a sidecar the replica count of its target. Returns the same object if nothing changes. */
export function withTargetReplicas(tx: ReadTx, spec: ServiceSpec): ServiceSpec {
  const mode = targetServiceOf(tx, spec)?.spec.mode;
  return mode?.type === 'replicated' &&
    spec.mode.type === 'replicated' &&
    mode.replicas !== spec.mode.replicas
    ? { ...spec, mode }
    : spec;
}

/** Validation rejects another mode and the host network, but an earlier revision of the target may still use that network. */
export const canJoin = ({ spec }: Service, task: Task): boolean =>
  (spec.mode.type === 'global') === (task.slot === 0) &&
  task.spec.networks?.some(({ target }) => target === 'host') !== true;
