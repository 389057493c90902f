import { limitConcurrency, type Limiter } from '@skep/io/concurrency';
import type { Timers } from '@skep/kernel';
import type { Task } from '@skep/model';

import { startSlotsOf } from './start-slots.ts';

/**
 * Limits the trial setups of containers. They do not use the slots for starts, because a start may end the downtime of a
 * replica. Identical replicas share a pending trial. No result is cached, because the host can change.
 */
export class TrialQueue {
  readonly #slots: { readonly starts: Limiter; readonly timers: Timers };
  readonly #pending = new Map<string, Promise<void>>();

  constructor(concurrency: number, timers: Timers) {
    this.#slots = { starts: limitConcurrency(concurrency), timers };
  }

  run(task: Task, trial: () => Promise<void>): Promise<void> {
    const key = keyOf(task);
    const result =
      this.#pending.get(key) ??
      startSlotsOf(task, this.#slots)(trial).finally(() => this.#pending.delete(key));
    this.#pending.set(key, result);
    return result;
  }
}

/** A template can give each replica other mounts or another host name. */
function keyOf({ id, serviceId, specVersion, spec }: Task): string {
  const container = JSON.stringify(spec.container);
  return container.includes('{{') ? id : `${serviceId}/${String(specVersion)}/${container}`;
}
