import type { WireTask } from '@skep/wire';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { Sidecars } from './sidecars.ts';
import { injectedFilesOf, type Payloads, type TaskNode } from './task-files.ts';
import type { TrialQueue } from './trial-queue.ts';

interface Ports {
  readonly containers: Pick<ContainerApi, 'check' | 'checkLogReceiver'>;
  readonly sidecars: Pick<Sidecars, 'canJoin'>;
  readonly trials: TrialQueue;
  readonly node: () => TaskNode;
  readonly payloads: () => Payloads;
  networkReady(): Promise<void>;
}

/**
 * Runs the checks that the leader requests for a task of an update. A task that starts at once needs no trial, but its
 * start would not notice an unreachable log receiver.
 */
export async function runPreflight(ports: Ports, task: WireTask, containerId: string): Promise<void> {
  const { heldPorts = [], hasNewLogReceiver = false } = task.preflight ?? {};
  if (hasNewLogReceiver) {
    await ports.containers.checkLogReceiver(containerId);
  }
  if (task.desiredState === 'ready' && ports.sidecars.canJoin(task)) {
    await ports.networkReady();
    const files = injectedFilesOf(task, ports.node(), ports.payloads());
    await ports.trials.run(task, () => ports.containers.check(containerId, { files, heldPorts }));
  }
}
