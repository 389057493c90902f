import { CONCURRENT_WRITES_LABEL, isLabelSet, isNodeLocal, type Task, type VolumeClaim } from '@skep/model';

import type { ContainerApi, MountPoint } from '../../engine/api/container-api.ts';
import { isWithin } from '../../engine/volume/copies/copy-names.ts';
import type { TaskNode } from './task-files.ts';
import { claimsOfTask } from './volume-fence.ts';

export interface VolumeWriterPorts {
  readonly containers: Pick<ContainerApi, 'wait'>;
  readonly node: () => Pick<TaskNode, 'id' | 'hostname'>;
  /** The tasks that are being stopped or removed and whose container may still run. */
  readonly stoppingTasks: () => readonly Task[];
}

/** Delays the start of a task until the containers that are being stopped no longer write to its data. */
export class VolumeWriters {
  readonly #ports: VolumeWriterPorts;
  /** Running containers that no assigned task owns, by id. */
  readonly #strays = new Map<string, { readonly sources: readonly string[]; isWatched: boolean }>();
  #waiting: (() => void)[] = [];

  constructor(ports: VolumeWriterPorts) {
    this.#ports = ports;
  }

  /** Registers a running container without a task. It counts as a writer until it exits or is adopted. */
  addStray({ id, mounts = [] }: { readonly id: string; readonly mounts?: readonly MountPoint[] }): void {
    const sources = mounts.filter(({ isReadOnly }) => !isReadOnly).map(({ name, source }) => name ?? source);
    this.#strays.set(id, { sources, isWatched: false });
  }

  removeStray(containerId: string): void {
    this.#strays.delete(containerId);
    this.changed();
  }

  /** Returns the volume or directory that `task` must wait for, if any. `retry` is then called once after a change. */
  busyVolume(task: Task, retry: () => void): string | undefined {
    if (task.spec.container.mounts === undefined || isLabelSet(task.labels, CONCURRENT_WRITES_LABEL)) {
      return undefined;
    }
    const busy = this.#writableClaims(task).find((claim) => isNodeLocal(claim) && this.#isBusy(claim.name));
    if (busy !== undefined) {
      this.#waiting.push(retry);
    }
    return busy?.name;
  }

  /** Lets the waiting tasks check again. */
  changed(): void {
    for (const retry of this.#waiting.splice(0)) {
      retry();
    }
  }

  #isBusy(name: string): boolean {
    const overlaps = (source: string): boolean => isWithin(source, name);
    for (const [id, stray] of this.#strays) {
      if (stray.sources.some(overlaps)) {
        if (!stray.isWatched) {
          stray.isWatched = true;
          const ended = (): void => {
            this.removeStray(id);
          };
          this.#ports.containers.wait(id, 'not-running').then(ended, ended);
        }
        return true;
      }
    }
    // A one-off task runs concurrently with the service's tasks, so it never delays them.
    return this.#ports
      .stoppingTasks()
      .some((task) => task.oneOff === undefined && this.#sourcesOf(task).some(overlaps));
  }

  /** Includes all bind mounts, because a task may write to a data directory without the label that declares it. */
  #sourcesOf(task: Task): string[] {
    const binds = (task.spec.container.mounts ?? []).flatMap(({ type, source = '', readOnly }) =>
      type === 'bind' && readOnly !== true ? [source] : [],
    );
    return [...binds, ...this.#writableClaims(task).map(({ name }) => name)];
  }

  #writableClaims(task: Task): VolumeClaim[] {
    return claimsOfTask(task, this.#ports.node()).filter(({ isWritable }) => isWritable);
  }
}
