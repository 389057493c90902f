import { limitConcurrency } from '@skep/io/concurrency';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import type { ContainerApi, ContainerSummary } from '../../engine/api/container-api.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { RetainedLogs } from '../retained-logs/retained-logs.ts';
import { STEP_LABEL, STEP_LABEL_VALUE } from './replica-step-config.ts';

const REMOVAL_CONCURRENCY = 8;

interface Ports {
  readonly engine: { readonly containers: ContainerApi };
  readonly retainedLogs?: Pick<RetainedLogs, 'retain'>;
  readonly log: Logger;
}

/** Returns the containers of tasks, by task ID. Removes those of interrupted `pre_start` steps, which then run again. */
export async function listTaskContainers({ engine, log }: Ports): Promise<Map<string, ContainerSummary>> {
  const containers = new Map<string, ContainerSummary>();
  for (const summary of await engine.containers.list({ all: true })) {
    const taskId = summary.labels[TASK_ID_LABEL];
    if (taskId !== undefined && summary.labels[STEP_LABEL] === STEP_LABEL_VALUE) {
      await removeTaskContainer({ engine, log }, summary);
    } else if (taskId !== undefined) {
      containers.set(taskId, summary);
    }
  }
  return containers;
}

/** Kills and removes a container that no task runner manages. It only logs a failure. */
export async function removeTaskContainer(
  { engine, retainedLogs, log }: Ports,
  { id, labels }: ContainerSummary,
): Promise<void> {
  try {
    if (retainedLogs !== undefined) {
      // Fails if the container has already stopped.
      await engine.containers.kill(id).catch(() => undefined);
      await retainedLogs.retain(id, { id: labels[TASK_ID_LABEL] ?? id });
    }
    await engine.containers.remove(id, { force: true, removeVolumes: true });
  } catch (error) {
    log.warn({ containerId: id, err: errorMessage(error) }, 'failed to remove the container of a task');
  }
}

export async function removeAllTaskContainers(ports: Ports): Promise<void> {
  const containers = [...(await listTaskContainers(ports)).values()];
  const removals = limitConcurrency(REMOVAL_CONCURRENCY);
  await Promise.all(containers.map((each) => removals(() => removeTaskContainer(ports, each))));
}
