import type { Logger } from 'pino';

import { SwarmError, errorMessage } from '@skep/kernel';
import { replicaStepsOf, taskNameOf, type Task } from '@skep/model';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { ContainerConfig } from '../../engine/api/container-config.ts';
import type { VolumeApi } from '../../engine/api/volume-api.ts';
import type { TaskLeases } from '../lease/task-leases.ts';
import { STEP_LABEL, STEP_LABEL_VALUE, mountsOfReplica, stepTaskOf } from './replica-step-config.ts';
import { toContainerConfig } from './task-container.ts';
import type { Payloads, TaskNode } from './task-files.ts';

export interface ReplicaStepPorts {
  readonly containers: ContainerApi;
  readonly volumes: Pick<VolumeApi, 'acquire'>;
  readonly retainedLogs?: { retain(containerId: string, task: Task): Promise<void> } | undefined;
  readonly leases: Pick<TaskLeases, 'stateOf' | 'startOptionsOf'>;
  readonly node: () => TaskNode;
  readonly payloads: () => Payloads;
  readonly log: Logger;
}

/** Runs the `pre_start` steps with `per_replica` of one task, between the creation and the start of its container. */
export class ReplicaSteps {
  readonly #ports: ReplicaStepPorts;
  readonly #isObsolete: () => boolean;
  #succeeded = 0;
  #runningId: string | undefined;

  constructor(ports: ReplicaStepPorts, isObsolete: () => boolean) {
    this.#ports = ports;
    this.#isObsolete = isObsolete;
  }

  /** Runs the steps that have not succeeded yet. @throws SwarmError with the task's reason if one fails. */
  async run(task: Task, containerId: string): Promise<void> {
    const steps = replicaStepsOf(task.spec.container).slice(this.#succeeded);
    if (steps.length === 0) {
      return;
    }
    const { containers, volumes, node, payloads } = this.#ports;
    const replica = await containers.inspect(containerId);
    const mounts = mountsOfReplica(replica.config, replica.mounts);
    for (const mount of mounts) {
      if (mount.type === 'volume' && mount.driverOptions?.['type'] === 'tmpfs') {
        // Keeps the content while no container runs.
        await volumes.acquire(mount.source ?? '', containerId);
      }
    }
    for (const step of steps) {
      if (this.#isObsolete()) {
        return;
      }
      const config = toContainerConfig(stepTaskOf(task, step), node(), payloads());
      const number = String(this.#succeeded + 1);
      const name = `${taskNameOf(task)}.pre-start-${number}`;
      const labels = { ...config.labels, [STEP_LABEL]: STEP_LABEL_VALUE };
      const exitCode = await this.#runContainer(task, {
        ...config,
        name,
        labels,
        mounts,
        hasDisposableVolumes: true,
      });
      if (exitCode !== 0 && !this.#isObsolete()) {
        const params = { hook: `per-replica pre_start step ${number}`, exit: String(exitCode) };
        throw new SwarmError('failed_precondition', `${params.hook} exited with code ${params.exit}`, {
          details: { reason: 'run.hook', params },
        });
      }
      this.#succeeded += 1;
    }
  }

  /** Stops the running step if its task was shut down. */
  stopIfObsolete(): void {
    const id = this.#runningId;
    if (id !== undefined && this.#isObsolete()) {
      this.#runningId = undefined;
      this.#ports.containers.stop(id).catch((error: unknown) => {
        this.#ports.log.warn(
          { containerId: id, err: errorMessage(error) },
          'failed to stop a pre_start step',
        );
      });
    }
  }

  async #runContainer(task: Task, config: ContainerConfig): Promise<number> {
    const { containers, leases, retainedLogs } = this.#ports;
    const { id } = await containers.create(config);
    try {
      await containers.start(id, { files: config.files ?? [], ...leases.startOptionsOf(task) });
      this.#runningId = id;
      this.stopIfObsolete();
      const { exitCode } = await containers.wait(id, 'not-running');
      // The log of a failed step becomes that of the task, whose own container never starts.
      await retainedLogs?.retain(id, exitCode === 0 ? { ...task, id: id.slice(0, task.id.length) } : task);
      return exitCode;
    } finally {
      this.#runningId = undefined;
      await containers.remove(id, { force: true, removeVolumes: true });
    }
  }
}
