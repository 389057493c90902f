import type { LeaseGuard } from '@skep/agent/worker';

import type { Plant } from '../core/plants.ts';
import type { SimProcess } from '../core/sim-process.ts';
import type { SimEngine } from './sim-engine.ts';

const POLL_MS = 250;

interface GuardedHost {
  /** The agent. The guard uses only its clock. */
  readonly process: SimProcess;
  readonly engine: SimEngine;
  readonly plant: Plant | undefined;
}

/** The lease guard of a simulated host. It outlives crashes and pauses of the agent. A cgroup is a container ID. */
export class SimLeaseGuard implements LeaseGuard {
  readonly #host: GuardedHost;
  readonly #deadlines = new Map<string, number>();
  readonly #killed = new Set<string>();
  #bootCount = 0;

  constructor(host: GuardedHost) {
    this.#host = host;
  }

  nowMs(): number {
    return Math.floor(this.#host.process.monotonicMs());
  }

  load(): ReadonlyMap<string, number> {
    return new Map(this.#deadlines);
  }

  setDeadline(taskId: string, deadlineMs: number): void {
    this.#deadlines.set(taskId, deadlineMs);
  }

  watch(taskId: string, containerId: string): Promise<void> {
    const { engine, process, plant } = this.#host;
    const bootCount = this.#bootCount;
    const poll = (): void => {
      if (
        bootCount !== this.#bootCount ||
        (engine.containers.get(containerId)?.state ?? 'exited') === 'exited'
      ) {
        return;
      }
      const isBlocked = plant === 'guardNeedsAgent' && (!process.isUp || process.isPaused);
      if (isBlocked || this.nowMs() < (this.#deadlines.get(taskId) ?? 0)) {
        engine.after(POLL_MS, poll);
      } else {
        this.#killed.add(taskId);
        engine.kill(containerId);
      }
    };
    poll();
    return Promise.resolve();
  }

  hasKilled(taskId: string): boolean {
    return this.#killed.has(taskId);
  }

  release(taskId: string): void {
    this.#deadlines.delete(taskId);
    this.#killed.delete(taskId);
  }

  powerLoss(): void {
    this.#bootCount += 1;
    this.#deadlines.clear();
    this.#killed.clear();
  }
}
