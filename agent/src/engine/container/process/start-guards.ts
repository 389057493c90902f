import { present } from '@skep/kernel';

import type { StartOptions } from '../../api/container-api.ts';
import { cgroupsPathOf, type EngineContext } from '../../context/engine-context.ts';
import { cgroupDirectory } from '../../runtime/cgroup-host.ts';
import type { ContainerEntry } from '../../state/container-record.ts';
import { conflict } from './control.ts';

type Guard = StartOptions['guard'];

/** The guards of the starts in progress. */
const guards = new WeakMap<ContainerEntry, Guard>();

/** Runs a start, during which {@link armGuard} calls `guard`. */
export async function withGuard<T>(entry: ContainerEntry, guard: Guard, start: () => Promise<T>): Promise<T> {
  if (guard === undefined) {
    refuseIfGuarded(entry);
    return start();
  }
  guards.set(entry, guard);
  try {
    return await start();
  } finally {
    guards.delete(entry);
  }
}

/** Call it when the process of a container is created, and before it runs. */
export async function armGuard(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const guard = guards.get(entry);
  if (guard === undefined) {
    refuseIfGuarded(entry);
    return;
  }
  const path = cgroupsPathOf(context, entry.record);
  // On cgroup v1, the guard needs the freezer to kill a paused container.
  const cgroup =
    cgroupDirectory(context.cgroups, 'freezer', path) ?? cgroupDirectory(context.cgroups, 'pids', path);
  await guard(present(cgroup, 'freezer or pids cgroup'));
}

/** @throws SwarmError `failed_precondition` for a container that only its task may start. */
function refuseIfGuarded({ record }: ContainerEntry): void {
  if (record.config.needsGuard === true) {
    throw conflict(
      'the container belongs to a service with automatic failover, and runs only with a lease; use "docker service update --force" to restart the service',
    );
  }
}
