import { Violation } from '@skep/orchestrator/checkers';

import type { SimContainer } from '../swarm/sim-engine.ts';

/** anytime_expiredTaskHasStopped: once the store says that the lease of a task has expired, the task never runs. */
export class AnytimeExpiredTaskHasStopped {
  readonly #containers = new Map<string, SimContainer>();
  readonly #expired = new Set<string>();

  onContainer(container: SimContainer): void {
    this.#containers.set(container.taskId, container);
    this.#check(container.taskId);
  }

  onExpired(taskId: string): void {
    this.#expired.add(taskId);
    this.#check(taskId);
  }

  /** The restored store has none of the later expiries. */
  onRestored(): void {
    this.#expired.clear();
  }

  #check(taskId: string): void {
    if (this.#expired.has(taskId) && this.#containers.get(taskId)?.state === 'running') {
      throw new Violation('anytime_expiredTaskHasStopped', `task ${taskId} runs after its lease has expired`);
    }
  }
}
