import type { TaskView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { isTaskEnterable } from '@skep/model/task-readiness';

import type { Connection } from '../../connection/connection.ts';
import { qualify } from '../../connection/project.ts';

/**
 * Finds a task by ID, ID prefix, slot name (`web.1`) or service name (its first task).
 * `isRunning` requires a container that runs, and prefers a task that has passed its checks.
 * @throws SwarmError `not_found` if none matches.
 */
export async function findTask(
  connection: Connection,
  name: string,
  { isRunning }: { readonly isRunning: boolean },
): Promise<TaskView> {
  const qualified = qualify(connection, name);
  const page = await connection.client.call('listTasks', {
    query: isRunning ? { state: ['running', 'starting'] } : {},
  });
  const isStarting = ({ status }: TaskView): number => Number(status.state === 'starting');
  const items = isRunning
    ? page.items.filter(isTaskEnterable).sort((a, b) => isStarting(a) - isStarting(b))
    : page.items;
  const found =
    items.find(({ id }) => id === name) ??
    items.find(({ id }) => name.length >= 4 && id.startsWith(name)) ??
    items.find((task) => `${task.serviceName}.${String(task.slot)}` === qualified) ??
    items.find(({ serviceName }) => serviceName === qualified);
  if (found === undefined) {
    const hint = (await scaleDownHint(connection, name)) ?? '"swarm service ps" lists the tasks of a service';
    throw new SwarmError('not_found', `no ${isRunning ? 'running ' : ''}task "${name}"; ${hint}`);
  }
  return found;
}

/** Explains a slot number beyond the replica count, or a task ID that no longer exists. */
export async function scaleDownHint(connection: Connection, name: string): Promise<string | undefined> {
  const [, service, slot] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  if (service === undefined) {
    return /^[a-z\d]{12,}$/.test(name)
      ? `scaling down and the task history limit remove tasks; "swarm logs ${name}" shows its logs until they expire`
      : undefined;
  }
  const { items } = await connection.client.call('listServices', { query: { name: [service] } });
  const mode = items.find(({ spec }) => spec.name === qualify(connection, service))?.spec.mode;
  return mode?.type === 'replicated' && Number(slot) > mode.replicas
    ? `${service} is scaled to ${String(mode.replicas)}`
    : undefined;
}
