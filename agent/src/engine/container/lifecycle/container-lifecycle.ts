import { KeyedMutex, limitConcurrency, type Limiter } from '@skep/io/concurrency';
import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, errorMessage, unwrap } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';

import type { RemoveOptions, StopOptions } from '../../api/container-api.ts';
import type { InjectedFile } from '../../api/container-config.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { publishAllNetworkEvents, publishContainerEvent } from '../../state/container-events.ts';
import { isAlive, type ContainerEntry } from '../../state/container-record.ts';
import { parseSignal } from '../../state/signals.ts';
import { sourcesOf } from '../../volume/copies/copy-names.ts';
import { LogCollector } from '../logs/log-collector.ts';
import { oomStateAtExit, unreportedOomMs } from '../monitor/oom-monitor.ts';
import { storeFiles } from '../mounts/managed-files.ts';
import {
  SIGKILL,
  isTerminationSignal,
  conflict,
  exitStatusOf,
  freeze,
  needsStart,
  requireRemovable,
  requireRunning,
  signalContainer,
  thaw,
} from '../process/control.ts';
import { prepareProcess, takeProcess, discardPreparedProcess } from '../process/prepared-processes.ts';
import { startFailureExitCode } from '../process/runtime-errors.ts';
import { startProcess } from '../process/start.ts';
import { teardown } from '../process/teardown.ts';
import { ContainerRemoval } from './container-removal.ts';
import { ExitWaiters } from './exit-waiters.ts';
import { decideRestart } from './restart-policy.ts';
import { RestartTimers } from './restart-timers.ts';

const STARTS_MAX = 6;
const KILL_DEADLINE_MS = 15_000;
const STOP_TIMEOUT_SECONDS_DEFAULT = 10;
/** How long `kill` waits for the exit after a termination signal, which the process may ignore. */
const EXIT_GRACE_MS = 500;

const usesPlugin = ({ record }: ContainerEntry): boolean =>
  record.mounts.some(({ driver }) => isPluginDriver(driver));

/** Observes container starts and exits. */
export interface LifecycleListener {
  /** The process is created but not started. This is the last moment to attach without missing output. */
  created?(entry: ContainerEntry): Promise<void> | void;
  started?(entry: ContainerEntry): void;
  ended(entry: ContainerEntry): void;
}

/**
 * Starts, stops and removes containers, and handles their exits. Changes to one container are serialized by a lock,
 * which is never held while waiting for a process to exit.
 */
export class ContainerLifecycle {
  readonly waiters = new ExitWaiters();
  readonly logs: LogCollector;
  readonly #context: EngineContext;
  readonly #listeners: LifecycleListener[] = [];
  readonly #mutex = new KeyedMutex();
  readonly #limitStarts: Limiter = limitConcurrency(STARTS_MAX);
  readonly #restartTimers = new RestartTimers();
  /** Containers that `restart` is stopping. They are exempt from auto-removal. */
  readonly #restarting = new Set<string>();
  readonly #removal: ContainerRemoval;
  #isClosed = false;

  constructor(context: EngineContext) {
    this.#context = context;
    this.logs = new LogCollector(context);
    this.#listeners.push(this.logs);
    this.#removal = new ContainerRemoval(context, this.waiters, this.logs);
  }

  listen(listener: LifecycleListener): void {
    this.#listeners.push(listener);
  }

  /** Protects the container's image layers from garbage collection until it is removed. */
  pinLayers(entry: ContainerEntry): void {
    this.#removal.pinLayers(entry);
  }

  /** Runs `work` while holding the container's lock. */
  exclusive<T>(entry: ContainerEntry, work: () => T | Promise<T>): Promise<T> {
    return this.#mutex.run(entry.record.id, work);
  }

  /** Like {@link exclusive}, but first waits until no snapshot or move blocks starts on the container's volumes. */
  #withStartLock<T>(entry: ContainerEntry, work: () => Promise<T>): Promise<T> {
    return this.#context.volumes.gate.pass(sourcesOf(entry.record.mounts), () => this.exclusive(entry, work));
  }

  /** Creates the process of a container that was never started. Rolls back if `until` aborts before the start. */
  async prepare(entry: ContainerEntry, until?: AbortSignal): Promise<void> {
    // An early mount could break before the start, or take a disk from the task that this one replaces.
    if (usesPlugin(entry)) {
      return;
    }
    await this.#withStartLock(entry, () =>
      this.#limitStarts(async () => {
        if (until?.aborted !== true) {
          await prepareProcess(this.#context, entry);
        }
      }),
    );
    const rollBack = (): void =>
      void this.exclusive(entry, () => discardPreparedProcess(this.#context, entry));
    if (until?.aborted === true) {
      rollBack();
    } else {
      until?.addEventListener('abort', rollBack, { once: true });
    }
  }

  /** Starts a container. Returns false if it is already running. */
  async start(entry: ContainerEntry, files?: readonly InjectedFile[]): Promise<boolean> {
    this.#restartTimers.cancel(entry.record.id);
    return this.#withStartLock(entry, async () => {
      if (this.#isRemoved(entry)) {
        throw new SwarmError('not_found', `No such container: ${entry.record.id}`);
      }
      if (!needsStart(entry)) {
        return false;
      }
      if (files !== undefined) {
        // The runtime state of a prepared process can be among the replaced files.
        await discardPreparedProcess(this.#context, entry);
        const { id, idMap } = entry.record;
        const records = storeFiles(this.#context.paths.container(id), files, idMap);
        entry.record = { ...entry.record, files: records };
      }
      await this.#startNow(entry, 0);
      return true;
    });
  }

  /**
   * Sends the stop signal, then SIGKILL after the timeout. Resolves after teardown. Returns false if the container was
   * not running, even if the signal is invalid.
   */
  async stop(entry: ContainerEntry, options: StopOptions = {}): Promise<boolean> {
    const { record } = entry;
    const signal = parseSignal(options.signal ?? record.effective.stopSignal);
    const seconds =
      options.timeoutSeconds ?? record.config.stopTimeoutSeconds ?? STOP_TIMEOUT_SECONDS_DEFAULT;
    if (!(await this.#beginStop(entry, () => unwrap(signal)))) {
      return false;
    }
    if (!isAlive(entry.record.state.status)) {
      await this.#settled(entry);
      return true;
    }
    const exited = this.#nextExit(entry);
    await this.#terminate(entry, unwrap(signal));
    const hasExited = seconds < 0 ? (await exited, true) : await resolvesWithin(exited, seconds * 1000);
    if (!hasExited) {
      await this.#killAndWait(entry, exited);
    }
    await this.#settled(entry);
    publishContainerEvent(this.#context, entry, 'stop');
    return true;
  }

  /** Stops a container if it is running, and starts it. An auto-remove container is not removed in between. */
  async restart(entry: ContainerEntry, options?: StopOptions): Promise<void> {
    const { id } = entry.record;
    this.#restarting.add(id);
    try {
      await this.stop(entry, options);
    } finally {
      this.#restarting.delete(id);
    }
    await this.start(entry);
  }

  /**
   * Sends a signal. After SIGKILL, waits for the exit; after another termination signal, waits for it briefly.
   * @throws SwarmError `failed_precondition` (Docker status 409) if the container is not running.
   */
  async kill(entry: ContainerEntry, signalText = 'SIGKILL'): Promise<void> {
    const signal = unwrap(parseSignal(signalText));
    const { record } = entry;
    if (!isAlive(record.state.status)) {
      await this.#settled(entry);
    }
    if (isAlive(entry.record.state.status) && !isTerminationSignal(signal, record)) {
      signalContainer(entry, signal);
      publishContainerEvent(this.#context, entry, 'kill', { signal: String(signal) });
      return;
    }
    if (!(await this.#beginStop(entry))) {
      throw conflict(`cannot kill container: ${record.id}: container ${record.id} is not running`);
    }
    if (isAlive(entry.record.state.status)) {
      const exited = this.#nextExit(entry);
      if (signal === SIGKILL) {
        await this.#killAndWait(entry, exited);
      } else {
        await this.#terminate(entry, signal);
        if (!(await resolvesWithin(exited, EXIT_GRACE_MS))) {
          return;
        }
      }
    }
    await this.#settled(entry);
  }

  async pause(entry: ContainerEntry): Promise<void> {
    await this.exclusive(entry, async () => {
      requireRunning(entry.record, 'is already paused');
      await freeze(this.#context, entry);
      publishContainerEvent(this.#context, entry, 'pause');
    });
  }

  async unpause(entry: ContainerEntry): Promise<void> {
    await this.exclusive(entry, async () => {
      const { id, state } = entry.record;
      if (state.status !== 'paused') {
        throw conflict(`container ${id} is not paused`);
      }
      await thaw(this.#context, entry);
      publishContainerEvent(this.#context, entry, 'unpause');
    });
  }

  /** Removes a container and its files. A running container requires `force`. */
  async remove(entry: ContainerEntry, options: RemoveOptions = {}): Promise<void> {
    if (options.force === true) {
      await this.#beginStop(entry);
      if (isAlive(entry.record.state.status)) {
        await this.#killAndWait(entry, this.#nextExit(entry));
      }
    } else {
      requireRemovable(entry);
    }
    await this.exclusive(entry, async () => {
      if (!this.#isRemoved(entry)) {
        // A start may have held the lock.
        requireRemovable(entry);
        await this.#removal.remove(entry, options.removeVolumes ?? false);
        this.#restartTimers.forget(entry.record.id);
      }
    });
  }

  /** Handles the exit of a container's process, if it has exited. Safe to call at any time. */
  async handleExit(containerId: string): Promise<void> {
    const entry = this.#context.containers.find(containerId);
    if (entry === undefined || this.#isClosed) {
      this.#context.exits.forget(containerId);
      return;
    }
    await this.exclusive(entry, async () => {
      if (!isAlive(entry.record.state.status)) {
        return;
      }
      const exit = this.#context.exits.read(containerId);
      if (exit !== undefined) {
        await this.#recordExit(entry, exit.exitCode, exit.finishedAtMs);
      }
    });
  }

  /** Records an exit that has no exit file because conmon was killed. Uses the exit code of SIGKILL. */
  async declareLost(entry: ContainerEntry): Promise<void> {
    await this.exclusive(entry, async () => {
      if (!isAlive(entry.record.state.status)) {
        return;
      }
      const exit = this.#context.exits.read(entry.record.id);
      await this.#recordExit(entry, exit?.exitCode ?? 137, exit?.finishedAtMs ?? Date.now());
    });
  }

  /** Notifies the listeners of a container that survived an engine restart. */
  adopted(entry: ContainerEntry): void {
    for (const listener of this.#listeners) {
      listener.started?.(entry);
    }
  }

  /** Restarts a container after the backoff of its restart policy. */
  scheduleRestart(entry: ContainerEntry, backoffMs: number): void {
    const { id } = entry.record;
    this.#restartTimers.schedule(id, backoffMs, () => {
      this.#withStartLock(entry, async () => {
        if (entry.record.state.status === 'restarting' && !this.#isClosed) {
          await this.#startNow(entry, entry.record.state.restartCount + 1);
        }
      }).catch((err: unknown) => {
        this.#context.log.warn({ err, containerId: id }, 'failed to restart a container');
      });
    });
  }

  /** Whether a restart has been scheduled and not begun. */
  isRestartDue(entry: ContainerEntry): boolean {
    return this.#restartTimers.isDue(entry.record.id);
  }

  /** Cancels timers and waits. Containers keep running. */
  close(): void {
    this.#isClosed = true;
    this.#restartTimers.close();
    this.waiters.close();
  }

  async #startNow(entry: ContainerEntry, restartCount: number): Promise<void> {
    const { containers, volumes } = this.#context;
    await volumes.writers.starting(entry.record);
    // A start that waits for a volume plugin must not hold a slot that other containers need.
    const limit: Limiter = usesPlugin(entry) ? (work) => work() : this.#limitStarts;
    try {
      await limit(async () => {
        const { pid, pidStartTicks } = await takeProcess(this.#context, entry);
        entry.health = undefined;
        for (const listener of this.#listeners) {
          await listener.created?.(entry);
        }
        const recorded = containers.updateState(entry, {
          status: 'running',
          pid,
          pidStartTicks,
          // After the setup has filled new volumes from the image, and before the process can write to them.
          startedAtMs: Date.now(),
          finishedAtMs: 0,
          exitCode: 0,
          error: '',
          isOomKilled: false,
          hasSurvivedOom: false,
          oomKills: 0,
          isStoppedByUser: false,
          restartCount,
        });
        await Promise.all([recorded, startProcess(this.#context, entry)]);
      });
    } catch (error: unknown) {
      await this.#startFailed(entry, error);
      throw error;
    }
    this.#context.networks?.running?.(entry.record.id, true, entry.record.state.pid);
    publishAllNetworkEvents(this.#context.events, entry.record, 'connect');
    publishContainerEvent(this.#context, entry, 'start');
    for (const listener of this.#listeners) {
      listener.started?.(entry);
    }
    // It may have exited before its start was recorded.
    void this.handleExit(entry.record.id);
  }

  async #startFailed(entry: ContainerEntry, error: unknown): Promise<void> {
    await this.#context.volumes.writers.stopped(entry.record.id);
    await teardown(this.#context, entry);
    const wasCreated = entry.record.state.startedAtMs === 0;
    await this.#context.containers
      .updateState(entry, {
        status: wasCreated ? 'created' : 'exited',
        pid: 0,
        exitCode: startFailureExitCode(error),
        error: errorMessage(error),
        finishedAtMs: Date.now(),
      })
      .catch((err: unknown) => {
        this.#context.log.error(
          { err, containerId: entry.record.id },
          'failed to record a container start failure',
        );
      });
    for (const listener of this.#listeners) {
      listener.ended(entry);
    }
    if (!wasCreated) {
      this.#notifyStopped(entry);
    }
    if (entry.record.config.autoRemove === true) {
      // Clients of `--rm` wait for the removal even after a failed start.
      await this.#removal.remove(entry, true);
    }
  }

  async #recordExit(entry: ContainerEntry, exitCode: number, finishedAtMs: number): Promise<void> {
    await this.#context.volumes.writers.stopped(entry.record.id);
    const { record } = entry;
    const { state } = record;
    const unreportedMs = unreportedOomMs(this.#context, entry, finishedAtMs);
    const oom = oomStateAtExit(state, { exitCode, finishedAtMs }, unreportedMs);
    const restart = decideRestart({
      policy: record.config.restartPolicy ?? { name: 'no' },
      exitCode,
      isStoppedByUser: state.isStoppedByUser,
      restartCount: state.restartCount,
      ranForMs: finishedAtMs - state.startedAtMs,
      lastBackoffMs: this.#restartTimers.lastBackoffMs(record.id),
    });
    const isAutoRemoved =
      restart === undefined && record.config.autoRemove === true && !this.#restarting.has(record.id);
    const status = restart === undefined ? 'exited' : 'restarting';
    const end = { status, pid: 0, exitCode, finishedAtMs, ...oom } as const;
    // For an auto-removed container only the removal is persisted. Until then, the exit file records the exit.
    const saved = isAutoRemoved ? undefined : this.#context.containers.updateState(entry, end);
    if (isAutoRemoved) {
      entry.record = { ...record, state: { ...state, ...end } };
    }
    if (unreportedMs !== undefined) {
      publishContainerEvent(this.#context, entry, 'oom');
    }
    publishContainerEvent(this.#context, entry, 'die', {
      exitCode: String(exitCode),
      execDuration: String(Math.max(0, Math.round((finishedAtMs - state.startedAtMs) / 1000))),
    });
    for (const listener of this.#listeners) {
      listener.ended(entry);
    }
    this.#context.networks?.running?.(record.id, false, 0);
    if (restart === undefined) {
      this.#restartTimers.forget(record.id);
      this.#notifyStopped(entry);
    } else {
      this.waiters.settle(record.id, 'exit', exitStatusOf(entry));
    }
    if (isAutoRemoved) {
      await this.#removal.autoRemove(entry);
    } else {
      await Promise.all([saved, teardown(this.#context, entry, { hasEnded: true })]);
      publishAllNetworkEvents(this.#context.events, entry.record, 'disconnect');
    }
    this.#context.exits.forget(record.id);
    if (restart !== undefined) {
      this.scheduleRestart(entry, restart.backoffMs);
    }
  }

  async #killAndWait(entry: ContainerEntry, exited: Promise<unknown>): Promise<void> {
    await this.#terminate(entry, SIGKILL);
    if (!(await resolvesWithin(exited, KILL_DEADLINE_MS))) {
      throw new SwarmError(
        'deadline_exceeded',
        `tried to kill container ${entry.record.id}, but did not receive an exit event`,
      );
    }
  }

  /** Sends a termination signal. A paused container is thawed so that it receives the signal. */
  async #terminate(entry: ContainerEntry, signal: number): Promise<void> {
    publishContainerEvent(this.#context, entry, 'kill', { signal: String(signal) });
    signalContainer(entry, signal);
    if (entry.record.state.status === 'paused') {
      await thaw(this.#context, entry);
    }
  }

  #isRemoved(entry: ContainerEntry): boolean {
    return this.#context.containers.find(entry.record.id) === undefined;
  }

  #nextExit(entry: ContainerEntry): Promise<unknown> {
    const exited = this.waiters.wait(entry.record.id, ['exit', 'removed']);
    exited.catch(() => undefined);
    return exited;
  }

  /**
   * Records a request to stop, so that the restart policy no longer applies. It first waits for a start in progress.
   * Returns false if the container is neither running nor restarting. Otherwise `validate` may reject the request.
   */
  async #beginStop(entry: ContainerEntry, validate?: () => void): Promise<boolean> {
    const record = async (): Promise<boolean> => {
      const { status } = entry.record.state;
      if (isAlive(status)) {
        validate?.();
        await this.#context.containers.updateState(entry, { isStoppedByUser: true });
      } else if (status === 'restarting') {
        validate?.();
        this.#restartTimers.cancel(entry.record.id);
        await this.#context.containers.updateState(entry, { status: 'exited', isStoppedByUser: true });
        this.#notifyStopped(entry);
      }
      return isAlive(status) || status === 'restarting';
    };
    // The signal to a running process must not wait for other work, such as a network change.
    return isAlive(entry.record.state.status) ? record() : this.exclusive(entry, record);
  }

  /** Waits for a start in progress, or for the teardown after an exit, which frees the ports and, with `--rm`, the name. */
  #settled(entry: ContainerEntry): Promise<void> {
    return this.exclusive(entry, () => undefined);
  }

  /** Notifies waiters that a container has exited and will not restart. */
  #notifyStopped(entry: ContainerEntry): void {
    this.waiters.settle(entry.record.id, 'exit', exitStatusOf(entry));
    this.waiters.settle(entry.record.id, 'stopped', exitStatusOf(entry));
  }
}
