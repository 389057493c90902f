import type { Logger } from 'pino';

import { sleep } from '@skep/io/timers';
import { errorMessage, type Timers } from '@skep/kernel';
import {
  HOST_METRICS,
  ROUTE_METRICS,
  TASK_METRICS,
  type RouteMetrics,
  packMetrics,
  type HostMetrics,
  type LatencyHistogram,
  type TaskMetrics,
  type UsageReport,
} from '@skep/wire';

import type { Denials, NetworkApi } from '../../network/api/network-api.ts';

/** Jitter for the first report, so that a new leader does not receive all of them at once. */
const FIRST_JITTER_MS = 1_000;
/** Rates need two reports, so the second one does not wait for a full interval. */
const SECOND_AFTER_MS = 2_000;
/** Number of containers to read before yielding to the event loop. */
const CHUNK_SIZE = 10;
const TASKS_MAX = 10_000;

export interface UsagePorts {
  readonly engine: {
    readonly containers: { usage(id: string): TaskMetrics | undefined };
    hostUsage(): Promise<HostMetrics>;
  };
  readonly proxy?:
    | {
        metrics(): Promise<ReadonlyMap<string, RouteMetrics> | undefined>;
        takeLatency(): Promise<ReadonlyMap<string, LatencyHistogram>>;
      }
    | undefined;
  readonly networks?: Pick<NetworkApi, 'denials'>;
  readonly log: Logger;
  /** Returns this node's tasks and their containers, if they have one. */
  containers(): readonly { readonly taskId: string; readonly containerId: string | undefined }[];
  send(report: UsageReport): void;
  /** Returns a number in [0, 1). */
  random(): number;
  readonly timers: Timers;
}

function withDenied(metrics: TaskMetrics, denials: Denials | undefined, containerId = ''): TaskMetrics {
  return denials ? { ...metrics, deniedConnectionsTotal: denials.totals.get(containerId) ?? 0 } : metrics;
}

/** Reports the resource usage of this node and its tasks at the interval that the leader requests. */
export class UsageReporter {
  readonly #ports: UsagePorts;
  #intervalMs: number | undefined;
  #cancel: () => void = () => undefined;
  /** Incremented on each start and stop, to discard measurements in progress. */
  #generation = 0;

  constructor(ports: UsagePorts) {
    this.#ports = ports;
  }

  /** Starts reporting, or changes the interval. */
  start(intervalMs: number): void {
    if (intervalMs === this.#intervalMs) {
      return;
    }
    const isFirst = this.#intervalMs === undefined;
    this.stop();
    this.#intervalMs = intervalMs;
    if (isFirst) {
      this.#after(this.#ports.random() * FIRST_JITTER_MS, SECOND_AFTER_MS);
    } else {
      this.#after(intervalMs);
    }
  }

  stop(): void {
    this.#intervalMs = undefined;
    this.#generation += 1;
    this.#cancel();
  }

  #after(delayMs: number, nextMs?: number): void {
    const generation = this.#generation;
    this.#cancel = this.#ports.timers.after(delayMs, () => {
      this.#measure(generation)
        .catch((error: unknown) => {
          this.#ports.log.warn(
            { err: errorMessage(error) },
            'failed to measure the resource usage of this node',
          );
        })
        .finally(() => {
          if (generation === this.#generation && this.#intervalMs !== undefined) {
            this.#after(Math.min(nextMs ?? this.#intervalMs, this.#intervalMs));
          }
        });
    });
  }

  async #measure(generation: number): Promise<void> {
    const { engine } = this.#ports;
    const host = await engine.hostUsage();
    const routes = this.#ports.proxy && (await this.#ports.proxy.metrics());
    const latency = routes && (await this.#ports.proxy.takeLatency());
    const denials = this.#ports.networks?.denials && (await this.#ports.networks.denials());
    const taskIds: string[] = [];
    const figures: TaskMetrics[] = [];
    for (const [index, { taskId, containerId }] of this.#ports.containers().slice(0, TASKS_MAX).entries()) {
      if (index > 0 && index % CHUNK_SIZE === 0) {
        await sleep(0, { timers: this.#ports.timers });
      }
      const read = containerId === undefined ? undefined : engine.containers.usage(containerId);
      if (read !== undefined) {
        taskIds.push(taskId);
        figures.push(withDenied(read, denials, containerId));
      }
    }
    if (generation === this.#generation) {
      this.#ports.send({
        t: 'usage',
        host: packMetrics(HOST_METRICS, [host]),
        taskIds,
        tasks: packMetrics(TASK_METRICS, figures),
        ...(routes && {
          routes: { ids: [...routes.keys()], rows: packMetrics(ROUTE_METRICS, [...routes.values()]) },
        }),
        ...(latency && { latency: [...latency] }),
        ...(denials && { denials: denials.recent }),
      });
    }
  }
}
