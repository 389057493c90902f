import { SwarmError, isSwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';
import { isTaskEnterable } from '@skep/model/task-readiness';

import type { Connection } from '../../connection/connection.ts';
import { qualify } from '../../connection/project.ts';

/**
 * Returns the tasks of a service or slot (`web.1`), newest first in each slot, or the task with an ID or ID prefix. A
 * service's one-off tasks are not included. @throws SwarmError `not_found` for an unknown name.
 */
export async function matchingTasks(connection: Connection, name: string): Promise<readonly Task[]> {
  const { client } = connection;
  const qualified = qualify(connection, name);
  const [, service = qualified, slot] = /^(.+)\.(\d+)$/.exec(qualified) ?? [];
  const { items } = await client.call('listTasks', { query: { service: [name, service] } });
  const tasks = items.filter(
    (task) =>
      task.serviceName === qualified ||
      task.serviceId === name ||
      (task.serviceName === service && String(task.slot) === slot),
  );
  if (tasks.length > 0) {
    return tasks;
  }
  const services = await client.call('listServices', { query: { name: [service] } });
  if (services.items.some(({ spec }) => spec.name === service)) {
    return [];
  }
  const task = await client.call('getTask', { params: { task: name } }).catch((error: unknown) => {
    throw isSwarmError(error, 'not_found')
      ? new SwarmError('not_found', `no service or task "${name}"; "swarm service ls" lists the services`)
      : error;
  });
  return [task];
}

/** Returns the running tasks, or if there is none, those whose container runs but has not passed its checks yet. */
export function preferRunning<T extends Task>(tasks: readonly T[]): T[] {
  const running = tasks.filter(({ status }) => status.state === 'running');
  return running.length > 0 ? running : tasks.filter(isTaskEnterable);
}
