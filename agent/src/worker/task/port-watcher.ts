import { defined, type Timers } from '@skep/kernel';
import { onlyTcpPort } from '@skep/model/port-readiness';
import type { PortCheck, WireTask } from '@skep/wire';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { readTcpListeners } from '../../network/kernel/tcp-activity.ts';
import {
  awaitedPortOf,
  pollDelayMs,
  reachablePorts,
  withOpenPorts,
  type PortObservation,
} from './port-readiness.ts';
import type { TaskSnapshot } from './task-machine.ts';

const RETRY_MS = 500;

export interface WatcherPorts {
  readonly containers: ContainerApi;
  readonly timers: Timers;
  /** Absent in a simulation, where no task waits for a port. */
  readonly readTcpListeners?: typeof readTcpListeners | undefined;
}

type Watched = Pick<TaskSnapshot, 'container' | 'status'> & { readonly task: WireTask };

/** Polls the listening ports of one task. */
export class PortWatcher {
  readonly #ports: WatcherPorts;
  readonly #onPoll: () => void;
  #observed: PortObservation | undefined;
  /** The sum of the delays, which a change of the clock does not affect. */
  #ageMs = 0;
  /** Set while a poll is scheduled or running. */
  #cancel: (() => void) | undefined;

  constructor(ports: WatcherPorts, onPoll: () => void) {
    this.#ports = ports;
    this.#onPoll = onPoll;
  }

  /** Returns what is known about the task's ports, and schedules the next poll while its container runs. */
  follow(watched: Watched): TaskSnapshot['readiness'] {
    const {
      task: { portCheck, labels },
      container,
      status,
    } = watched;
    if (
      portCheck === undefined ||
      container.kind !== 'running' ||
      this.#ports.readTcpListeners === undefined
    ) {
      this.stop();
      return undefined;
    }
    const observed = this.#observed;
    const delayMs =
      observed === undefined
        ? Math.min(this.#ageMs, RETRY_MS)
        : pollDelayMs(portCheck, observed, { status, labels });
    this.#cancel ??= this.#ports.timers.after(delayMs, () => {
      this.#ageMs += Math.max(delayMs, 1);
      // A read fails when the container exits, which the runner observes itself.
      void this.#poll(watched, container, portCheck)
        .catch(() => undefined)
        .finally(() => {
          this.stop();
          this.#onPoll();
        });
    });
    return observed === undefined
      ? 'unknown'
      : { ports: observed.ports, awaitedPort: awaitedPortOf(portCheck, observed) };
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  async #poll(
    { task, status }: Watched,
    { id, pid }: { id: string; pid: number },
    check: PortCheck,
  ): Promise<void> {
    const exposed = this.#observed?.exposed ?? (await this.#ports.containers.inspect(id)).shown.exposedPorts;
    const known =
      this.#observed?.ports ?? status.ports ?? defined({ listening: [], exposed: onlyTcpPort(exposed) });
    const open = reachablePorts(task, (await this.#ports.readTcpListeners?.(pid)) ?? []);
    this.#observed = { ports: withOpenPorts(check, known, open), exposed, ageMs: this.#ageMs };
  }
}
