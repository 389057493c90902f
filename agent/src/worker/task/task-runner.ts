import type { Limiter } from '@skep/io/concurrency';
import { SwarmError, assertNever, defined, errorMessage } from '@skep/kernel';
import { isTerminalState, type Task, type TaskStatus } from '@skep/model';
import type { WireTask } from '@skep/wire';
import type { Logger } from 'pino';

import type { HealthState } from '../../engine/api/container-api.ts';
import { createContainer, removeContainer, stopContainer } from './container-steps.ts';
import { correctedStatus } from './corrected-status.ts';
import { readHealth } from './follow-health.ts';
import { hostPortsOf } from './host-ports.ts';
import { exited, observe } from './observe-container.ts';
import { PortWatcher } from './port-watcher.ts';
import { runPreflight } from './preflight.ts';
import { ReadinessProbe } from './readiness-probe.ts';
import { ReplicaSteps } from './replica-steps.ts';
import type { RunnerPorts } from './runner-ports.ts';
import { startSlotsOf } from './start-slots.ts';
import { StepRetries } from './step-retries.ts';
import { TaskData } from './task-data.ts';
import { injectedFilesOf } from './task-files.ts';
import { TaskHooks } from './task-hooks.ts';
import { TaskImages } from './task-images.ts';
import {
  failedStatus,
  nextStep,
  type Health,
  type ObservedContainer,
  type TaskSnapshot,
  type TaskStep,
} from './task-machine.ts';
import { fenced, trackDirectories } from './volume-fence.ts';

/** Retry interval after a failure to stop or remove a container. */
const REMOVE_RETRY_MS = 2_000;

/** Drives one task by executing the steps that {@link nextStep} returns. */
export class TaskRunner {
  readonly id: string;
  readonly #ports: RunnerPorts;
  readonly #starts: Limiter;
  readonly #log: Logger;
  #task: WireTask;
  #status: TaskStatus;
  #container: ObservedContainer;
  #isAssigned = true;
  #isRestored: boolean;
  #isStopping = false;
  #isStarting = false;
  #isChecked = false;
  /** Aborting it releases the process and the addresses of a container that was set up but never started. */
  #earlySetup: AbortController | undefined;
  readonly #retries = new StepRetries();
  #health: HealthState | undefined;
  readonly #hooks: TaskHooks;
  readonly #images: TaskImages;
  readonly #portWatcher: PortWatcher;
  readonly #probe: ReadinessProbe;
  readonly #steps: ReplicaSteps;
  readonly #data: TaskData;
  #isRunning = false;
  #isDirty = false;
  #isClosed = false;
  #cancelRetry: () => void = () => undefined;

  constructor(
    ports: RunnerPorts,
    options: Pick<TaskSnapshot, 'task' | 'status' | 'container' | 'isRestored'>,
  ) {
    this.#ports = ports;
    this.#starts = startSlotsOf(options.task, ports);
    this.id = options.task.id;
    this.#task = options.task;
    this.#status = options.status;
    this.#container = options.container;
    this.#isRestored = options.isRestored ?? false;
    this.#log = ports.log.child(
      defined({
        taskId: options.task.id,
        serviceId: options.task.serviceId,
        requestId: options.task.requestId,
      }),
    );
    this.#hooks = new TaskHooks({ ...ports, nowMs: () => ports.nowMs(), log: this.#log }, options.status);
    this.#images = new TaskImages(ports, { task: () => this.#task, report: () => this.#reportDigest() });
    this.#portWatcher = new PortWatcher(ports, () => this.reconcile());
    this.#probe = new ReadinessProbe(ports, () => this.reconcile());
    this.#steps = new ReplicaSteps(ports, () => this.#isClosed || this.#isObsolete());
    this.#data = new TaskData(ports, this.#log, () => this.reconcile());
    if (options.container.kind === 'running') {
      this.#watch(options.container.id);
      void trackDirectories(ports, options.task);
    }
  }

  get task(): Task {
    return this.#task;
  }

  get status(): TaskStatus {
    return this.#status;
  }

  get containerId(): string | undefined {
    return this.#container.kind === 'none' ? undefined : this.#container.id;
  }

  get health(): Health | undefined {
    return this.#container.kind === 'running' ? this.#container.health : undefined;
  }

  /** Whether the task is being stopped or removed while its container may still run. */
  get isStopping(): boolean {
    return (
      (this.#container.kind === 'running' || this.#isStarting) && (this.#isStopping || this.#isObsolete())
    );
  }

  assign(task: Task): void {
    this.#task = task;
    this.#isAssigned = true;
    this.#isRestored = false;
    this.reconcile();
  }

  /** Reports the status again if the latest assignment shows that the leader needs it. */
  correctStatus(assignment: { readonly isComplete: boolean }): void {
    const status = correctedStatus(this.#status, this.#task.status, assignment);
    // The leader takes the report for a proof. If the container has ended or is ending, the report of its exit follows.
    const isOutdated =
      status?.state === 'running' && (this.#container.kind !== 'running' || this.#isStopping);
    if (status !== undefined && !isOutdated) {
      this.#report(status);
    }
    if (this.#container.kind === 'running') {
      void this.#images.reportRunning(this.#container.id);
    }
  }

  /** Stops and removes the task's container. */
  unassign(): void {
    this.#isAssigned = false;
    this.reconcile();
  }

  healthChanged(health: Health): void {
    if (this.#container.kind === 'running' && this.#container.health !== health) {
      this.#container = { ...this.#container, health };
      this.#ports.sidecars.changed();
      this.reconcile();
    }
  }

  /** Triggers a reconcile pass, or queues one if a pass is running. */
  reconcile(): void {
    this.#steps.stopIfObsolete();
    if (this.#isRunning) {
      this.#isDirty = true;
      return;
    }
    if (!this.#isClosed) {
      this.#isRunning = true;
      void this.#run().finally(() => {
        this.#isRunning = false;
        if (this.#isDirty) {
          this.#isDirty = false;
          this.reconcile();
        }
      });
    }
  }

  /** Stops the runner and leaves the container as it is. */
  close(): void {
    this.#isClosed = true;
    this.#cancelRetry();
    this.#images.close();
    this.#portWatcher.stop();
    this.#probe.stop();
    this.#data.close();
  }

  #snapshot(): TaskSnapshot {
    return {
      task: this.#task,
      isAssigned: this.#isAssigned,
      isRestored: this.#isRestored,
      status: this.#status,
      container: this.#container,
      isStopping: this.#isStopping,
      health: this.#health,
      postStart: this.#hooks.postStartOf(this.#task),
      preStopFailure: this.#hooks.preStopFailure,
      sidecarWait: this.#ports.sidecars.waitOf(this.#task, this.#status),
      lease: this.#ports.leases.stateOf(this.#task),
      isChecked: this.#isChecked,
      isPrepared: this.#earlySetup !== undefined,
      nowMs: this.#ports.nowMs(),
    };
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      this.#isDirty = false;
      const snapshot = this.#snapshot();
      if (this.#data.isDue(snapshot)) {
        if (await this.#data.check(snapshot)) {
          this.#report(this.#status);
        }
        continue;
      }
      const readiness = this.#portWatcher.follow(snapshot);
      const step = nextStep({ ...snapshot, readiness, probe: this.#probe.follow(snapshot) });
      if (step.kind === 'wait') {
        return;
      }
      const canContinue = await this.#perform(step);
      if (!canContinue) {
        return;
      }
    }
  }

  /** Returns false if the runner must wait for an event. */
  async #perform(step: TaskStep): Promise<boolean> {
    switch (step.kind) {
      case 'report':
        this.#report(step.status);
        return true;
      case 'prepare':
        return this.#try('prepare', () => this.#fenced(() => this.#prepare()));
      case 'check':
        return this.#try('prepare', () => this.#fenced(() => this.#check()));
      case 'makeReady':
        await this.#makeReady();
        return true;
      case 'start':
        return this.#startUnlessBusy();
      case 'postStart':
        this.#postStart();
        return false;
      case 'stop':
        this.#stop();
        return false;
      case 'remove':
        return this.#remove();
      case 'forget':
        this.#isClosed = true;
        this.#ports.onRemoved(this.id);
        return false;
      case 'wait':
        return false;
      default:
        return assertNever(step, 'task step');
    }
  }

  #report(next: TaskStatus): void {
    const status = this.#data.withData(next);
    this.#log.debug({ from: this.#status.state, to: status.state, err: status.err }, 'task state changed');
    this.#status = status;
    if (isTerminalState(status.state)) {
      this.#earlySetup?.abort();
    }
    const imageDigest = this.#images.digest;
    // The node waits for the result of a proposed digest, and an update for a prepared task.
    const isUrgent =
      status.state === 'preparing' ? imageDigest !== undefined : status.state === this.#task.desiredState;
    this.#ports.report(this.id, status, { imageDigest, isUrgent });
    this.#ports.sidecars.changed();
  }

  #reportDigest(): boolean {
    const status = this.#status;
    const isLive = !this.#isClosed && !this.#isObsolete() && !isTerminalState(status.state);
    if (isLive) {
      this.#report(
        status.state === 'preparing' ? { ...status, message: 'resolving the image digest' } : status,
      );
    }
    return isLive;
  }

  #reportWait(wait: Pick<TaskStatus, 'message' | 'reason'>): void {
    if (this.#status.message !== wait.message) {
      this.#report({ ...this.#status, ...wait, atMs: this.#ports.nowMs() });
    }
  }

  async #try(step: 'prepare' | 'start', action: () => Promise<unknown>): Promise<boolean> {
    try {
      return (await action()) !== 'wait';
    } catch (error) {
      const retry = this.#retries.after(step, error);
      if (retry !== undefined) {
        this.#reportWait(retry.wait ?? this.#status);
        this.#retryAfter(retry.delayMs);
        return false;
      }
      const failure =
        error instanceof SwarmError
          ? error
          : new SwarmError('internal', errorMessage(error), { cause: error });
      if (!isTerminalState(this.#status.state)) {
        this.#log.info({ step, err: failure.message }, 'failed to start a task');
        this.#report(failedStatus(this.#snapshot(), step, failure));
      }
      return true;
    }
  }

  #fenced<T>(step: () => Promise<T>): Promise<T> {
    return fenced(this.#ports, this.#task, step);
  }

  async #prepare(): Promise<'wait' | undefined> {
    injectedFilesOf(this.#task, this.#ports.node(), this.#ports.payloads());
    if (!(await this.#images.pull())) {
      return 'wait';
    }
    if (this.#isObsolete()) {
      return undefined;
    }
    this.#container = { kind: 'created', id: await createContainer(this.#ports, this.#task, this.#log) };
    return undefined;
  }

  async #check(): Promise<void> {
    await runPreflight(this.#ports, this.#task, this.containerId ?? '');
    this.#isChecked = true;
  }

  /** Sets up the container while its predecessor stops. Errors are reported when they recur during the start. */
  async #makeReady(): Promise<void> {
    this.#earlySetup = new AbortController();
    const { signal } = this.#earlySetup;
    const id = this.containerId ?? '';
    await this.#ports.networkReady();
    const setup = this.#starts(async () => {
      if (!this.#isObsolete() && this.#task.desiredState === 'ready') {
        await this.#fenced(() => this.#ports.containers.prepare(id, signal));
      }
    });
    await setup.catch((error: unknown) => {
      this.#log.debug({ err: errorMessage(error) }, 'failed to prepare a container');
    });
  }

  /** Returns false while a container that is being stopped still writes to one of the task's volumes. */
  async #startUnlessBusy(): Promise<boolean> {
    const { writers } = this.#ports;
    if (this.#task.spec.container.mounts !== undefined) {
      // The assignments that are being applied may also stop another task.
      await Promise.resolve();
    }
    const busy =
      writers.busyVolume(this.#task, () => this.reconcile()) ??
      this.#data.busyVolume(this.#task, this.containerId ?? '');
    if (busy !== undefined) {
      this.#reportWait({ message: `waiting for the previous container that uses ${busy} to stop` });
      return false;
    }
    this.#isStarting = true;
    const canContinue = await this.#try('start', () => this.#fenced(() => this.#start()));
    this.#isStarting = false;
    writers.changed();
    this.#ports.sidecars.changed();
    return canContinue;
  }

  async #start(): Promise<void> {
    const { container } = this.#snapshot();
    if (container.kind !== 'created') {
      return;
    }
    await this.#ports.networkReady();
    await trackDirectories(this.#ports, this.#task);
    await this.#steps.run(this.#task, container.id);
    const files = injectedFilesOf(this.#task, this.#ports.node(), this.#ports.payloads());
    await this.#starts(async () => {
      if (!this.#isClosed && !this.#isObsolete()) {
        const guard = this.#ports.leases.startOptionsOf(this.#task);
        await this.#ports.containers.start(container.id, files.length === 0 ? guard : { ...guard, files });
      }
    });
    if (this.#isObsolete()) {
      // The start may have been skipped.
      this.#container = observe(await this.#ports.containers.inspect(container.id));
    } else {
      await this.#recordStart(container.id);
    }
    if (this.#container.kind === 'running') {
      this.#watch(container.id);
    }
  }

  /** Runs in the background, so that a slow hook cannot block a shutdown. */
  #postStart(): void {
    const id = this.containerId ?? '';
    const isRunning = async (): Promise<boolean> => {
      const details = await this.#ports.containers.inspect(id).catch(() => undefined);
      return details !== undefined && observe(details).kind === 'running';
    };
    void this.#hooks.afterStart(this.#task, id, isRunning).finally(() => {
      this.reconcile();
    });
  }

  async #recordStart(id: string): Promise<void> {
    const details = await this.#ports.containers.inspect(id);
    this.#container = observe(details);
    this.#images.observe(details);
    const hostPorts = hostPortsOf(this.#task, details.ports);
    if (hostPorts.length > 0) {
      this.#status = { ...this.#status, hostPorts };
    }
  }

  /** Whether the task has been unassigned or shut down. */
  #isObsolete(): boolean {
    return !this.#isAssigned || ['shutdown', 'remove'].includes(this.#task.desiredState);
  }

  /** Watches a running container until it exits. */
  #watch(id: string): void {
    const seen = this.#container;
    if (seen.kind === 'running' && seen.health === 'starting') {
      // A health event may have arrived since the container was observed.
      void readHealth(this.#ports.containers, id).then((health) => {
        if (health !== undefined && this.#container === seen) {
          this.healthChanged(health.status);
        }
      });
    }
    this.#ports.containers
      .wait(id, 'not-running')
      .then((state) => {
        this.#container = exited({ id, state });
      })
      .catch((error: unknown) => {
        this.#log.debug({ err: errorMessage(error) }, 'failed to wait for a container');
        this.#container = { kind: 'none' };
      })
      .finally(() => {
        this.#ports.writers.changed();
        this.#ports.sidecars.changed();
        this.reconcile();
      });
  }

  /** Starts a graceful stop. {@link #watch} observes the exit. */
  #stop(): void {
    const id = this.containerId;
    if (id === undefined) {
      return;
    }
    this.#isStopping = true;
    const isUnhealthy = this.#container.kind === 'running' && this.#container.health === 'unhealthy';
    this.#recordHealth(isUnhealthy ? id : undefined)
      .then(() => stopContainer(this.#ports, id, { task: () => this.#task, hooks: this.#hooks }))
      .catch((error: unknown) => {
        this.#log.warn({ err: errorMessage(error) }, 'failed to stop a container');
        this.#isStopping = false;
        this.#retryAfter(REMOVE_RETRY_MS);
      });
  }

  /** Saves the health state, which is unavailable after the container exits. */
  async #recordHealth(id: string | undefined): Promise<void> {
    if (id !== undefined) {
      this.#health = await readHealth(this.#ports.containers, id);
    }
  }

  async #remove(): Promise<boolean> {
    const id = this.containerId;
    if (id === undefined) {
      return true;
    }
    try {
      await removeContainer(this.#ports, id, this.#task);
    } catch (error) {
      this.#log.warn({ err: errorMessage(error) }, 'failed to remove a container');
      this.#retryAfter(REMOVE_RETRY_MS);
      return false;
    }
    this.#container = { kind: 'none' };
    return true;
  }

  #retryAfter(delayMs: number): void {
    this.#cancelRetry();
    this.#cancelRetry = this.#ports.timers.after(delayMs, () => {
      this.reconcile();
    });
  }
}
