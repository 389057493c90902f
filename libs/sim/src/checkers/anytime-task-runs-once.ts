import { Violation } from '@skep/orchestrator/checkers';

/** anytime_taskRunsOnce: a task's process starts at most once, across all hosts. */
export class AnytimeTaskRunsOnce {
  readonly #startedOn = new Map<string, number>();

  get count(): number {
    return this.#startedOn.size;
  }

  onStarted(host: number, taskId: string): void {
    const before = this.#startedOn.get(taskId);
    if (before !== undefined) {
      throw new Violation(
        'anytime_taskRunsOnce',
        `task ${taskId} was started on host ${String(before)} and again on host ${String(host)}`,
      );
    }
    this.#startedOn.set(taskId, host);
  }
}
