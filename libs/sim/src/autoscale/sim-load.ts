import type { ControllerPorts, UsageView } from '@skep/controlplane';
import { UsageCache, type LeaderDuty } from '@skep/controlplane/parts';
import { isServingTask, type Task } from '@skep/model';
import { HOST_METRICS, TASK_METRICS, packMetrics, type TaskMetrics } from '@skep/wire';

import type { ManagerParts } from '../swarm/manager-extension.ts';

export const REPORT_MS = 10_000;

/** The load on a service, and the nodes whose reports are lost. */
export interface Load {
  readonly serviceId: string;
  cpus: number;
  /** The memory metrics of each task. */
  readonly memory?: TaskMetrics;
  readonly silentNodeIds: Set<string>;
}

type TimePorts = Pick<ControllerPorts, 'clock' | 'timers'>;

/** Spreads the load over the serving tasks, and feeds the reports of their nodes into a leader's real usage cache. */
export class SimReports implements LeaderDuty {
  readonly #manager: ManagerParts;
  readonly #time: TimePorts;
  readonly #load: Load;
  readonly #cache: UsageCache;
  readonly #cpuSeconds = new Map<string, number>();
  readonly #reportedMs = new Map<string, number>();
  #count = 0;
  #cancel: (() => void) | undefined;
  electedMs = 0;

  constructor(manager: ManagerParts, time: TimePorts, load: Load) {
    this.#manager = manager;
    this.#time = time;
    this.#load = load;
    this.#cache = new UsageCache(time.clock);
  }

  get usage(): UsageView {
    return this.#cache;
  }

  start(): void {
    this.electedMs = this.#time.clock.monotonicMs();
    this.#schedule();
  }

  stop(): void {
    this.#cancel?.();
    this.#cache.clear();
    this.#reportedMs.clear();
  }

  /** Returns a serving task whose node has not reported within `ageMs`. */
  unreportedTask(ageMs: number): Task | undefined {
    const sinceMs = this.#time.clock.monotonicMs() - ageMs;
    return this.#serving().find(({ nodeId = '' }) => (this.#reportedMs.get(nodeId) ?? -Infinity) < sinceMs);
  }

  #serving(): Task[] {
    return this.#manager.ports.view((tx) => tx.tasksByService(this.#load.serviceId).filter(isServingTask));
  }

  #schedule(): void {
    this.#cancel = this.#time.timers.after(REPORT_MS, () => {
      this.#report();
      this.#schedule();
    });
  }

  #report(): void {
    const serving = this.#serving();
    const seconds = REPORT_MS / 1000;
    this.#count += 1;
    for (const { id } of serving) {
      this.#cpuSeconds.set(
        id,
        (this.#cpuSeconds.get(id) ?? 0) + (seconds * this.#load.cpus) / serving.length,
      );
    }
    for (const { id: nodeId } of this.#manager.ports.view((tx) => tx.list('node'))) {
      if (this.#load.silentNodeIds.has(nodeId)) {
        continue;
      }
      const taskIds = serving.filter((task) => task.nodeId === nodeId).map(({ id }) => id);
      const rows = taskIds.map((id) => ({
        ...this.#load.memory,
        cpuSecondsTotal: this.#cpuSeconds.get(id) ?? 0,
      }));
      const host = packMetrics(HOST_METRICS, [{ atSeconds: this.#count * seconds }]);
      this.#cache.record(nodeId, { t: 'usage', host, taskIds, tasks: packMetrics(TASK_METRICS, rows) });
      this.#reportedMs.set(nodeId, this.#time.clock.monotonicMs());
    }
  }
}
