import { KeyedMutex, Mutex } from '@skep/io/concurrency';
import { isDiskFull } from '@skep/io/fs';
import { SwarmError, defined, errorMessage, poll, isSwarmError, type Timers } from '@skep/kernel';
import { STACK_LABEL, describeLogRetention, isLogReadable, type LogSettings } from '@skep/model';
import { DEFAULT_LOG_RETENTION } from '@skep/model/defaults';
import {
  RETAINED_TASKS_MAX,
  filterRetainedTasks,
  type RetainedLogsFilter,
  type RetainedLogsPage,
  type RetainedLogsReport,
  type RetainedService,
  type RetainedTask,
} from '@skep/wire';
import type { Logger } from 'pino';

import type {
  ContainerApi,
  ContainerSummary,
  LogOptions,
  LogRecord,
} from '../../engine/api/container-api.ts';
import type { LogLocation } from '../../engine/api/log-scan.ts';
import { SERVICE_ID_LABEL } from '../../engine/api/task-label.ts';
import { planEviction } from './eviction.ts';
import { RetainedLogStore, type TaskMetadata } from './retained-log-store.ts';

/** The interval of the checks for expired logs and for disk pressure. */
const SWEEP_MS = 4_000;
/** Changes within this time share one eviction pass and one report. */
const BATCH_MS = 200;
/** The size limit under disk pressure. It keeps the short logs that explain why tasks failed. */
const PRESSURE_BYTES_MAX = 16 * 1024 ** 2;

export interface RetainedLogsOptions {
  /** Must be on the filesystem of the containers. */
  readonly directory: string;
  readonly containers: Pick<ContainerApi, 'inspect' | 'logs' | 'moveLogs' | 'movedLogs'>;
  readonly hasDiskPressure: () => boolean;
  readonly timers: Timers;
  readonly nowMs: () => number;
  readonly log: Pick<Logger, 'warn'>;
}

/** Keeps the logs of tasks after their containers are removed, within the cluster's retention settings. */
export class RetainedLogs {
  readonly #options: RetainedLogsOptions;
  readonly #store: RetainedLogStore;
  readonly #tasks = new Map<string, RetainedTask>();
  /** By task ID. Files do not move while a reader opens them. */
  readonly #locks = new KeyedMutex();
  readonly #moves = new Set<Promise<void>>();
  readonly #sweeps = new Mutex();
  #retention = DEFAULT_LOG_RETENTION;
  #send: ((report: RetainedLogsReport) => void) | undefined;
  #isReportDue = false;
  #wasDiskFull = false;
  #stopSweeps: (() => void) | undefined;
  #cancelBatch: (() => void) | undefined;

  constructor(options: RetainedLogsOptions) {
    this.#options = options;
    this.#store = new RetainedLogStore(options.directory);
  }

  /** Loads the retained logs. A damaged directory does not keep the node from running tasks. */
  async start(): Promise<void> {
    try {
      (await this.#store.load()).forEach((task) => this.#tasks.set(task.taskId, task));
    } catch (error) {
      this.#options.log.warn({ err: errorMessage(error) }, 'failed to load the logs of ended tasks');
    }
    this.#stopSweeps = poll(this.#options.timers, SWEEP_MS, () => void this.sweep());
  }

  /** The next sweep applies the limits. Without settings, the current ones remain. */
  configure(settings: LogSettings | undefined): void {
    this.#retention = settings?.retention ?? this.#retention;
  }

  connected(send: (report: RetainedLogsReport) => void): void {
    this.#send = send;
    this.#report();
  }

  disconnected(): void {
    this.#send = undefined;
  }

  async stop(): Promise<void> {
    this.#stopSweeps?.();
    this.#stopSweeps = undefined;
    this.#cancelBatch?.();
    await Promise.all([...this.#moves, this.#sweeps.idle()]);
  }

  /** Deletes all retained logs when the node leaves the cluster. Call {@link stop} first. */
  async erase(): Promise<void> {
    this.#tasks.clear();
    await this.#store.clear();
  }

  /** Takes the logs of a task's stopped container before its removal. Never rejects, because the removal must proceed. */
  async retain(
    containerId: string,
    task: { readonly id: string; readonly specVersion?: number },
  ): Promise<void> {
    if (this.#stopSweeps === undefined) {
      return;
    }
    const move = this.#locks.run(task.id, () => this.#move(containerId, task.id, task.specVersion ?? 0));
    this.#moves.add(move);
    await move;
    this.#moves.delete(move);
    this.#isReportDue = true;
    this.#cancelBatch ??= this.#options.timers.after(BATCH_MS, () => {
      this.#cancelBatch = undefined;
      void this.sweep();
    });
  }

  async list(filter: RetainedLogsFilter): Promise<RetainedLogsPage> {
    await Promise.all(this.#moves);
    return filterRetainedTasks([...this.#tasks.values()], filter);
  }

  /** Reads a task's logs, retained or from its container. @throws SwarmError `not_found` if the node has neither. */
  async *read(
    taskId: string,
    containerId: string | undefined,
    options: LogOptions,
  ): AsyncGenerator<LogRecord> {
    const { containers } = this.#options;
    const unlock = await new Promise<() => void>((locked) => {
      void this.#locks.run(taskId, () => new Promise<void>((unlocked) => locked(unlocked)));
    });
    try {
      if (this.#tasks.has(taskId)) {
        yield* containers.movedLogs(this.#store.directoryOf(taskId), { ...options, onOpen: unlock });
      } else if (containerId === undefined) {
        throw this.#noLogsError(taskId);
      } else {
        yield* containers.logs(containerId, { ...options, onOpen: unlock });
      }
    } finally {
      unlock();
    }
  }

  /** Calls `open` with the current location of a task's logs. They do not move until it settles. */
  withLocation<T>(
    taskId: string,
    containerId: string | undefined,
    open: (log: LogLocation) => Promise<T>,
  ): Promise<T> {
    return this.#locks.run(taskId, async () => {
      if (this.#tasks.has(taskId)) {
        return open({ directory: this.#store.directoryOf(taskId) });
      }
      if (containerId === undefined) {
        throw this.#noLogsError(taskId);
      }
      return open({ container: containerId });
    });
  }

  #noLogsError(taskId: string): SwarmError {
    const reason = describeLogRetention(this.#retention);
    return new SwarmError('not_found', `task ${taskId} has no container and no logs on its node: ${reason}`);
  }

  /** Deletes the logs of one task at a user's request. The next sweep reports it. */
  async remove(taskId: string): Promise<void> {
    if (this.#tasks.has(taskId)) {
      await this.#locks.run(taskId, () => this.#store.remove(taskId));
      this.#tasks.delete(taskId);
      this.#isReportDue = true;
    }
  }

  /** Deletes the logs that exceed the limits, and reports changes to the leader. */
  sweep(): Promise<void> {
    return this.#sweeps.run(async () => {
      if (this.#stopSweeps === undefined) {
        return;
      }
      for (const taskId of this.#planEviction()) {
        await this.#locks.run(taskId, () => this.#delete(taskId));
        this.#isReportDue = true;
      }
      if (this.#isReportDue) {
        this.#report();
      }
    });
  }

  #planEviction(): string[] {
    const { hasDiskPressure, nowMs, log } = this.#options;
    const tasks = [...this.#tasks.values()];
    const limits = { ...this.#retention, maxTasks: RETAINED_TASKS_MAX };
    const evicted = planEviction(tasks, limits, nowMs());
    if (!this.#wasDiskFull && !hasDiskPressure()) {
      return evicted;
    }
    const maxBytes = this.#wasDiskFull ? 0 : Math.min(limits.maxBytes, PRESSURE_BYTES_MAX);
    this.#wasDiskFull = false;
    const early = planEviction(tasks, { ...limits, maxBytes }, nowMs());
    if (early.length > evicted.length) {
      log.warn({ tasks: early.length }, 'deleting logs of ended tasks early to free disk space');
    }
    return early;
  }

  async #move(containerId: string, taskId: string, version: number): Promise<void> {
    const { containers, log } = this.#options;
    try {
      const container = await containers.inspect(containerId);
      const hasLogs = container.state.startedAtMs > 0 && isLogReadable(container.config.logging);
      if (hasLogs && this.#retention.periodMs > 0) {
        const metadata = this.#tasks.get(taskId) ?? metadataOf(container, taskId, version);
        const moveLogs = (directory: string): Promise<number> => containers.moveLogs(containerId, directory);
        this.#tasks.set(taskId, await this.#store.add(metadata, moveLogs));
      }
    } catch (error) {
      if (!isSwarmError(error, 'not_found')) {
        this.#wasDiskFull ||= isDiskFull(error);
        log.warn({ taskId, err: errorMessage(error) }, 'failed to retain the logs of a task');
      }
      if (!this.#tasks.has(taskId)) {
        await this.#delete(taskId);
      }
    }
  }

  /** If the files cannot be deleted, the next start finds them again. */
  async #delete(taskId: string): Promise<void> {
    this.#tasks.delete(taskId);
    await this.#store.remove(taskId).catch((error: unknown) => {
      this.#options.log.warn({ taskId, err: errorMessage(error) }, 'failed to delete the logs of a task');
    });
  }

  #report(): void {
    this.#isReportDue = false;
    const services = new Map(
      [...this.#tasks.values()].map(({ serviceId, service, stack }) => [
        serviceId,
        defined<RetainedService>({ serviceId, service, stack }),
      ]),
    );
    this.#send?.({ t: 'retainedLogs', services: [...services.values()].slice(-RETAINED_TASKS_MAX) });
  }
}

/** Uses only the container, because the task is unknown if it was removed while swarmd was down. */
function metadataOf({ labels, state }: ContainerSummary, taskId: string, version: number): TaskMetadata {
  const slot = /\.(\d{1,9})\.[^.]+$/.exec(labels['com.docker.swarm.task.name'] ?? '')?.[1];
  return defined({
    taskId,
    serviceId: labels[SERVICE_ID_LABEL] ?? '',
    service: labels['com.docker.swarm.service.name'] ?? '',
    stack: labels[STACK_LABEL],
    slot: Number(slot ?? 0),
    version,
    startedAtMs: Math.floor(state.startedAtMs),
    endedAtMs: Math.ceil(Math.max(state.startedAtMs, state.finishedAtMs)),
    exitCode: state.exitCode,
  });
}
