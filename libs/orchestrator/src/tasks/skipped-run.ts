import { defined } from '@skep/kernel';
import {
  START_AFTER_LABEL,
  isRunSkipped,
  mayRunOnce,
  startAfterOf,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { isActive, isAlive } from './slot.ts';

export const waitsForCompletion = ({ labels }: ServiceSpec, name: string): boolean =>
  labels?.[START_AFTER_LABEL]?.includes(name) === true &&
  startAfterOf(labels).some((after) => after.service === name && after.condition === 'completed');

/** Whether a service is a job or a one-shot service whose completion another service waits for. */
export function isMigration(tx: ReadTx, service: Service): boolean {
  return (
    mayRunOnce(service) &&
    tx
      .find('service', 'dependency', service.spec.name.toLowerCase())
      .some(({ spec }) => waitsForCompletion(spec, service.spec.name))
  );
}

/** Returns the state of the current run of a job or a one-shot service. A skipped run counts as complete. */
export function runStateOf(tx: ReadTx, service: Service): 'running' | 'complete' | 'failed' {
  if (isRunSkipped(service)) {
    return 'complete';
  }
  const tasks = tx
    .tasksByService(service.id)
    .filter(({ specVersion }) => specVersion === service.specVersion);
  if (tasks.length === 0 || tasks.some((task) => isActive(task) && isAlive(task))) {
    return 'running';
  }
  const { mode } = service.spec;
  const required = mode.type === 'replicated-job' ? mode.totalCompletions : 1;
  return tasks.filter(({ status }) => status.state === 'complete').length >= required ? 'complete' : 'failed';
}

/**
 * Keeps a revision that a rollback has restored from running. `replaced` is the service before a rollback of this
 * service alone. If its run did not complete, the updates that wait for that run stay blocked.
 */
export function skipRun(tx: WriteTx, service: Service, replaced?: Service): Service {
  if (!mayRunOnce(service)) {
    return service;
  }
  const { id, specVersion, updateStatus } = service;
  const isRollbackState = updateStatus?.state.startsWith('rollback') === true;
  return tx.patch('service', id, {
    skippedRun: defined({ specVersion, unfinishedVersion: replaced && unfinishedVersionOf(tx, replaced) }),
    lastGood: undefined,
    updateStatus: updateStatus && {
      ...updateStatus,
      state: isRollbackState ? 'rollback_completed' : 'completed',
      completedAtMs: tx.nowMs,
      message: 'rollback completed',
    },
  });
}

function unfinishedVersionOf(tx: ReadTx, service: Service): number | undefined {
  if (isRunSkipped(service)) {
    return service.skippedRun?.unfinishedVersion;
  }
  const afterGood = service.priorGood === undefined ? service.specVersion : service.priorGood.specVersion + 1;
  return runStateOf(tx, service) === 'complete' ? undefined : afterGood;
}

/** Whether an update still needs a run that was rolled back before it completed. */
export function needsUnfinishedRun(dependent: Service, dependency: Service): boolean {
  const { unfinishedVersion = Infinity } = dependency.skippedRun ?? {};
  return (
    isRunSkipped(dependency) &&
    dependent.specVersion >= unfinishedVersion &&
    dependent.specVersion < dependency.specVersion
  );
}
