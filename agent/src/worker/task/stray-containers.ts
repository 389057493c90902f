import type { ContainerSummary } from '../../engine/api/container-api.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import { observe } from './observe-container.ts';
import { removeTaskContainer } from './task-containers.ts';
import type { VolumeWriters } from './volume-writers.ts';

type Ports = Parameters<typeof removeTaskContainer>[0];

/** The task containers that were found at startup and have no assignment yet. */
export class StrayContainers {
  readonly #ports: Ports;
  readonly #writers: VolumeWriters;
  #byTask = new Map<string, ContainerSummary>();

  constructor(ports: Ports, writers: VolumeWriters) {
    this.#ports = ports;
    this.#writers = writers;
  }

  set(byTask: Map<string, ContainerSummary>): void {
    this.#byTask = byTask;
    for (const stray of byTask.values()) {
      if (observe(stray).kind === 'running') {
        this.#writers.addStray(stray);
      }
    }
  }

  /** Passes the container of a task, if there is one, to `createRunner`, which takes it over. */
  adopt(taskId: string, createRunner: (stray: ContainerSummary | undefined) => void): void {
    const stray = this.#byTask.get(taskId);
    this.#byTask.delete(taskId);
    createRunner(stray);
    if (stray !== undefined) {
      this.#writers.removeStray(stray.id);
    }
  }

  /** Removes the remaining containers, whose tasks are no longer assigned. */
  removeAll(): void {
    const strays = [...this.#byTask.values()];
    this.#byTask.clear();
    for (const stray of strays) {
      this.#ports.log.info(
        { containerId: stray.id, taskId: stray.labels[TASK_ID_LABEL] },
        'removing the container of an unassigned task',
      );
      void removeTaskContainer(this.#ports, stray);
    }
  }
}
