import {
  START_AFTER_LABEL,
  isLostTask,
  isRunSkipped,
  mayRunOnce,
  startAfterOf,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isActive } from '../tasks/slot.ts';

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
export function runStateOf(service: Service, all: readonly Task[]): 'running' | 'complete' | 'failed' {
  if (isRunSkipped(service)) {
    return 'complete';
  }
  const tasks = all.filter(({ specVersion }) => specVersion === service.specVersion);
  if (
    tasks.length === 0 ||
    tasks.some((task) => isLostTask(task) || (isActive(task) && task.status.state !== 'complete'))
  ) {
    return 'running';
  }
  const { mode } = service.spec;
  const required = mode.type === 'replicated-job' ? mode.totalCompletions : 1;
  return tasks.filter(({ status }) => status.state === 'complete').length >= required ? 'complete' : 'failed';
}
