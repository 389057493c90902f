// The steps of a task runner that create, stop and remove its container.
import type { Logger } from 'pino';

import { isSwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';
import { ignoredOptions } from '@skep/model/ignored-options';

import type { RunnerPorts } from './runner-ports.ts';
import { startSlotsOf } from './start-slots.ts';
import { toContainerConfig } from './task-container.ts';
import type { TaskHooks } from './task-hooks.ts';
import { fenced } from './volume-fence.ts';

/** Creates the container of a task whose image is present, and returns its ID. */
export async function createContainer(ports: RunnerPorts, task: Task, log: Logger): Promise<string> {
  const config = toContainerConfig(task, ports.node(), ports.payloads());
  const starts = startSlotsOf(task, ports);
  // Again, because a pull can take long and the creation makes missing directories.
  const { id, warnings } = await fenced(ports, task, () => starts(() => ports.containers.create(config)));
  const ignored = [...ignoredOptions({ task: task.spec }).map(({ problem }) => problem), ...warnings];
  if (ignored.length > 0) {
    log.warn({ ignored }, 'ignoring options of a task');
  }
  return id;
}

/** Stops a container gracefully. `task` returns the latest assignment, because stop settings change in place. */
export async function stopContainer(
  ports: RunnerPorts,
  id: string,
  { task, hooks }: { readonly task: () => Task; readonly hooks: TaskHooks },
): Promise<void> {
  // Withdraw the endpoints on all nodes before sending the signal.
  await ports.networkReady();
  await ports.withdrawn(ports.sidecars.endpointOwnerOf(task()), id);
  await ports.sidecars.stopped(task());
  const remainingMs = await hooks.beforeStop(task(), id);
  const { stopSignal: signal } = task().spec.container;
  const timeoutSeconds = Math.ceil(remainingMs / 1000);
  await ports.containers.stop(id, { timeoutSeconds, ...(signal ? { signal } : {}) });
}

/** Retains the logs of a container and removes it. A missing container is not an error. */
export async function removeContainer(ports: RunnerPorts, id: string, task: Task): Promise<void> {
  try {
    await ports.retainedLogs?.retain(id, task);
    await ports.containers.remove(id, { force: true, removeVolumes: true });
  } catch (error) {
    if (!isSwarmError(error, 'not_found')) {
      throw error;
    }
  }
}
