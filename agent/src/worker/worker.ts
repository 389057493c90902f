import type { Logger } from 'pino';

import { limitConcurrency } from '@skep/io/concurrency';
import { defined } from '@skep/kernel';
import { PREVIOUS_RELEASE, isTerminalState, type NodeDescription, type TaskStatus } from '@skep/model';
import {
  LOG_SETTINGS_ID,
  SESSION_PROTOCOL_VERSION,
  type AgentMessage,
  type Assignments,
  type ManagerMessage,
} from '@skep/wire';

import type { ContainerSummary } from '../engine/api/container-api.ts';
import { AgentStreams } from './agent-streams.ts';
import { applyTrust } from './apply-trust.ts';
import { OneOffTasks } from './exec/one-off-tasks.ts';
import { TaskLeases } from './lease/task-leases.ts';
import { NetworkFollower } from './network-follower.ts';
import { ProxyFollower } from './proxy-follower.ts';
import { ImagePuller } from './pull/image-puller.ts';
import { DescriptionReporter } from './report/description-reporter.ts';
import { portConditions } from './report/node-conditions.ts';
import { StatusReporter } from './report/status-reporter.ts';
import { UsageReporter } from './report/usage-reporter.ts';
import { listsAllTasks, withoutRetention } from './session/resumed-assignments.ts';
import { SessionClient } from './session/session-client.ts';
import {
  applyAssignments,
  emptyAssignmentState,
  isInSequence,
  type AssignmentState,
} from './state/assignment-state.ts';
import { adoptedStatus } from './task/adopted-status.ts';
import { followHealth } from './task/follow-health.ts';
import { observe } from './task/observe-container.ts';
import type { RunnerPorts } from './task/runner-ports.ts';
import { Sidecars } from './task/sidecars.ts';
import { StrayContainers } from './task/stray-containers.ts';
import { listTaskContainers, removeAllTaskContainers } from './task/task-containers.ts';
import { taskNodeOf, type TaskNode } from './task/task-files.ts';
import type { TaskSnapshot } from './task/task-machine.ts';
import { TaskRunner } from './task/task-runner.ts';
import { TrialQueue } from './task/trial-queue.ts';
import { VolumeWriters } from './task/volume-writers.ts';
import { waitForWithdrawal } from './task/withdrawal.ts';
import {
  credentialsSource,
  processRuntime,
  type WorkerOptions,
  type WorkerRuntime,
} from './worker-options.ts';

const NO_CONTAINER = { kind: 'none' } as const;

/** Runs the tasks that are assigned to this node, and reports their status to the leader. */
export class Worker {
  readonly #options: WorkerOptions;
  readonly #log: Logger;
  readonly #runtime: WorkerRuntime;
  readonly #session: SessionClient;
  readonly #reporter: StatusReporter;
  readonly #descriptions: DescriptionReporter;
  readonly #streams: AgentStreams;
  readonly #usage: UsageReporter;
  readonly #network: NetworkFollower;
  readonly #proxy: ProxyFollower;
  readonly #runners = new Map<string, TaskRunner>();
  readonly #writers: VolumeWriters;
  readonly #leases: TaskLeases;
  readonly #strays: StrayContainers;
  readonly #oneOffTasks: OneOffTasks;
  readonly #runnerPorts: RunnerPorts;
  #assignments: AssignmentState = emptyAssignmentState();
  #assignmentVersion: string | undefined;
  #description: NodeDescription | undefined;
  #unsubscribe: () => void = () => undefined;
  #onLeft: (() => void) | undefined;
  readonly #send = (message: AgentMessage): boolean => this.#session.send(message);

  constructor(options: WorkerOptions) {
    this.#options = options;
    this.#log = options.log;
    this.#runtime = options.runtime ?? processRuntime(options.state);
    const { timers } = this.#runtime;
    this.#reporter = new StatusReporter(options.store, this.#send, timers);
    this.#network = new NetworkFollower({
      ...options,
      timers,
      assignments: () => this.#assignments,
      hostname: () => this.#description?.hostname,
    });
    this.#proxy = new ProxyFollower(options);
    this.#descriptions = new DescriptionReporter({ ...options, send: this.#send, timers });
    options.networks.watchPortConflicts?.(portConditions(options.conditions));
    options.networks.encryption?.watch(
      ({ hasNewLabels, isUnpublished, failed, blocked }) => {
        this.setCondition('encryptionFailed', failed);
        this.setCondition('encryptionBlocked', blocked);
        if (hasNewLabels || isUnpublished) {
          this.#descriptions.report({ isForced: isUnpublished });
        }
      },
      () => this.isConnected,
    );
    this.#oneOffTasks = new OneOffTasks({
      containers: options.engine.containers,
      log: options.log,
      runnerOf: (taskId) => this.#runners.get(taskId),
      assignmentOf: (taskId) => this.#assignments.tasks.get(taskId),
    });
    this.#streams = new AgentStreams({
      ...options,
      oneOffTasks: this.#oneOffTasks,
      containerOf: (taskId) => this.#runners.get(taskId)?.containerId,
      send: this.#send,
      isConnected: () => this.#session.isOpen,
      timers,
      obtainImage: options.images?.obtain,
      applyTrust: (caPem) => applyTrust(options, this.#proxy, caPem),
      isTaskEnded: (taskId) => isTerminalState(this.#runners.get(taskId)?.status.state ?? 'shutdown'),
    });
    this.#writers = new VolumeWriters({
      containers: options.engine.containers,
      node: () => this.#taskNode(),
      stoppingTasks: () =>
        [...this.#runners.values()].filter((each) => each.isStopping).map(({ task }) => task),
    });
    this.#strays = new StrayContainers(options, this.#writers);
    this.#usage = new UsageReporter({
      engine: options.engine,
      log: options.log,
      containers: () => [...this.#runners].map(([taskId, { containerId }]) => ({ taskId, containerId })),
      proxy: options.proxy,
      networks: options.networks,
      send: this.#send,
      random: () => this.#runtime.random(),
      timers,
    });
    this.#leases = new TaskLeases({
      guard: options.leaseGuard,
      log: options.log,
      send: this.#send,
      granted: (taskId) => this.#runners.get(taskId)?.reconcile(),
      timers,
    });
    this.#session = this.#newSession();
    this.#runnerPorts = this.#newRunnerPorts();
  }

  get isConnected(): boolean {
    return this.#session.isOpen;
  }

  /** Restores the stored tasks, adopts their containers, and connects to the leader. */
  async start(): Promise<void> {
    this.#description = await this.#options.describe();
    this.#leases.start();
    this.#assignments = this.#options.store.load();
    this.#applyLogSettings();
    await this.#options.retainedLogs?.start();
    const containers = await listTaskContainers(this.#options);
    const statuses = this.#options.store.loadStatuses();
    const unacknowledged = new Map<string, TaskStatus>();
    for (const task of this.#assignments.tasks.values()) {
      const stored = statuses.get(task.id);
      const container = containers.get(task.id);
      containers.delete(task.id);
      if (stored !== undefined && !stored.isAcked) {
        unacknowledged.set(task.id, stored.status);
      }
      const status = stored?.status ?? task.status;
      this.#addRunner({ task: this.#oneOffTasks.restored(task), status, isRestored: true }, container);
    }
    this.#strays.set(containers);
    this.#reporter.restore(unacknowledged);
    this.#unsubscribe = followHealth(this.#options.engine, (id, health) =>
      this.#runners.get(id)?.healthChanged(health),
    );
    this.#log.info({ tasks: this.#runners.size, strays: containers.size }, 'worker started');
    if (this.#runners.size > 0 || this.#assignments.networks.size > 0) {
      this.#network.refresh();
    }
    this.#runners.forEach((runner) => {
      runner.reconcile();
    });
    this.#options.volumes?.start(this.#send, () => this.#descriptions.report());
    this.#options.images?.start(this.#send);
    this.#session.start();
  }

  /** Stops the worker. Containers keep running. */
  async stop(options: { readonly isRestart?: boolean } = {}): Promise<void> {
    await this.#leases.stop(options);
    this.#unsubscribe();
    this.#runners.forEach((runner) => runner.close());
    // Before the session closes, so that the ends of exec sessions can be reported.
    this.#streams.stop();
    await this.#session.stop(options);
    await this.#options.images?.stop();
    await this.#options.volumes?.stop();
    await this.#options.retainedLogs?.stop();
    this.#options.dataPath?.stop();
    this.#usage.stop();
    this.#reporter.stop();
    this.#runners.clear();
  }

  /** Opens a new session with the current certificate. */
  reconnect(): void {
    this.#session.reconnect();
  }

  /** Rebuilds the overlay networks for the node's new address, and reports it in a new session. */
  addressChanged(): void {
    if (this.#assignments.networks.size > 0) {
      this.#network.refresh();
    }
    this.#proxy.refresh();
    this.#session.drop();
  }

  setCondition(kind: string, params: Readonly<Record<string, string>> | undefined): void {
    this.#options.conditions?.set(kind, params);
  }

  /** Notifies the leader, waits up to `timeoutMs` for its response, then removes all tasks. */
  async leave(timeoutMs: number): Promise<void> {
    if (this.#session.isOpen) {
      await new Promise<void>((resolve) => {
        const cancel = this.#runtime.timers.after(timeoutMs, resolve);
        this.#onLeft = () => {
          cancel();
          resolve();
        };
        this.#session.send({ t: 'leave' });
      });
    }
    await this.erase();
  }

  /** Removes all task containers and the cluster state of this node. */
  async erase(): Promise<void> {
    await this.stop();
    await this.#options.proxy?.remove();
    await removeAllTaskContainers(this.#options);
    this.#leases.releaseAllExcept(() => false);
    await this.#options.retainedLogs?.erase();
    this.#options.store.clear();
    this.#assignments = emptyAssignmentState();
    this.#assignmentVersion = undefined;
    this.#applyLogSettings();
    await this.#options.networks.clearClusterState();
    await this.#options.volumes?.discardAll();
  }

  #newRunnerPorts(): RunnerPorts {
    const { engine, log, parallelStarts, images } = this.#options;
    const { timers, readTcpActivity, readTcpListeners } = this.#runtime;
    const nowMs = (): number => this.#runtime.nowMs();
    return {
      containers: engine.containers,
      readTcpListeners,
      execs: engine.execs,
      volumes: engine.volumes,
      puller: new ImagePuller(engine.images, {
        log,
        nowMs,
        timers,
        obtain: images?.obtain,
        ...credentialsSource(this.#options),
      }),
      starts: limitConcurrency(parallelStarts),
      sidecars: new Sidecars(this.#runners),
      trials: new TrialQueue(parallelStarts, timers),
      writers: this.#writers,
      leases: this.#leases,
      copies: this.#options.volumes,
      retainedLogs: this.#options.retainedLogs,
      node: () => this.#taskNode(),
      payloads: () => this.#assignments,
      networkReady: () => this.#network.ready(),
      withdrawn: (task, containerId) => {
        const current = { assignments: this.#assignments, proxyReady: this.#proxy.applied() };
        return waitForWithdrawal(
          { ...current, containers: engine.containers, timers, readTcpActivity },
          task,
          containerId,
        );
      },
      report: (taskId, status, options) => {
        this.#reporter.report(taskId, status, options);
        this.#oneOffTasks.changed(taskId);
        this.#leases.follow(this.#runners.get(taskId));
      },
      onRemoved: (taskId) => {
        this.#runners.delete(taskId);
        this.#leases.release(taskId);
        this.#reporter.forget(taskId);
        this.#oneOffTasks.removed(taskId);
        this.#options.store.forgetTask(taskId);
      },
      nowMs,
      timers,
      log,
    };
  }

  #taskNode(): TaskNode {
    return taskNodeOf(this.#options.state().nodeId, this.#description);
  }

  #newSession(): SessionClient {
    return new SessionClient({
      log: this.#log,
      identity: this.#options.identity,
      managers: () => this.#options.state().managers,
      hosts: () => [...this.#assignments.peers.values()].map(({ addr }) => addr),
      hello: async () => {
        await this.#options.volumes?.ready();
        const { advertiseAddr, dataPathAddr, availability } = this.#options.state();
        this.#description = await this.#descriptions.forHello();
        this.#leases.shorten();
        return defined({
          t: 'hello',
          v: SESSION_PROTOCOL_VERSION,
          description: this.#description,
          advertiseAddr,
          dataPathAddr,
          availability,
          holds: this.#assignmentVersion,
        });
      },
      opened: (welcome) => {
        this.#options.welcomed(welcome);
        this.#options.conditions?.set('cloned', undefined);
        this.#options.conditions?.set('leaderTooOld', undefined);
        this.#options.conditions?.connected(this.#send);
        this.#descriptions.connected();
        // Before the task statuses: the leader must know where data is before it replaces a task.
        this.#options.volumes?.connected();
        this.#options.dataPath?.connected(this.#send);
        this.#options.retainedLogs?.connected(this.#send);
        this.#reporter.connected();
        this.#leases.connected();
        this.#proxy.connected(this.#send);
        this.#streams.connected();
        this.#options.images?.connected();
      },
      received: (message) => {
        this.#receive(message);
      },
      closed: () => {
        this.#descriptions.disconnected();
        this.#proxy.disconnected();
        this.#usage.stop();
        this.#options.conditions?.disconnected();
        this.#options.images?.disconnected();
        this.#options.volumes?.disconnected();
        this.#options.dataPath?.disconnected();
        this.#options.retainedLogs?.disconnected();
        this.#reporter.disconnected();
        this.#streams.closeAll();
      },
      leaderTooOld: (addr) =>
        this.#options.conditions?.set('leaderTooOld', { addr, version: PREVIOUS_RELEASE }),
      heartbeatLate: () => this.#options.dataPath?.pings.listen(),
      removed: () => {
        if (this.#onLeft !== undefined) {
          this.#onLeft();
        } else {
          this.#options.removed();
        }
      },
      managersChanged: (managers) => {
        this.#options.managersChanged(managers);
        this.#proxy.managersChanged();
      },
      random: () => this.#runtime.random(),
      timers: this.#runtime.timers,
      dial: this.#runtime.dial,
    });
  }

  #receive(message: ManagerMessage): void {
    switch (message.t) {
      case 'assignments':
        this.#assign(withoutRetention(message, this.#assignments, this.#options.state().nodeId));
        return;
      case 'cloned':
        this.#yieldToOriginal(message);
        return;
      case 'statusAck':
        this.#reporter.acknowledged(message.batch);
        return;
      case 'open':
        this.#streams.open(message.streamId, message.open);
        return;
      case 'close':
        this.#streams.close(message.streamId);
        return;
      case 'stream':
        this.#streams.receive(message);
        return;
      case 'role':
        this.#options.roleRequested(message.role);
        return;
      case 'upgrade':
        this.#options.upgradeRequested?.();
        return;
      case 'pingPeers':
        this.#options.dataPath?.pings.ping(message.nodeIds);
        return;
      case 'leases':
        this.#leases.receive(message);
        return;
      case 'measure':
        this.#usage.start(message.everyMs);
        return;
      default:
    }
  }

  /** Drops all tasks: the assignments on this disk were copied from the host that has the session. */
  #yieldToOriginal({ addr, cloneAddr }: { readonly addr: string; readonly cloneAddr: string }): void {
    this.#log.error(
      { nodeId: this.#options.state().nodeId, addr, cloneAddr },
      'rejected as a clone: another host is connected with this node ID; on the clone, run "swarm leave --force" and join again',
    );
    this.#options.conditions?.set('cloned', { addr, cloneAddr });
    this.#assign({ t: 'assignments', mode: 'complete', resultsIn: '', changes: [] });
  }

  #assign(update: Assignments): void {
    if (!isInSequence(update, this.#assignmentVersion)) {
      this.#log.warn(
        { appliesTo: update.appliesTo, holds: this.#assignmentVersion },
        'assignments are out of sequence; requesting a resync',
      );
      this.#session.send({ t: 'resync' });
      return;
    }
    const delta = applyAssignments(this.#assignments, update);
    this.#assignmentVersion = update.resultsIn;
    this.#options.store.save(update.changes, { isComplete: update.mode === 'complete' });
    this.#network.assigned(update);
    this.#applyLogSettings();
    this.#proxy.assigned(this.#assignments, update);
    for (const taskId of delta.changedTaskIds) {
      this.#assignTask(taskId);
      this.#runners.get(taskId)?.correctStatus({ isComplete: listsAllTasks(update) });
    }
    for (const taskId of delta.removedTaskIds) {
      this.#runners.get(taskId)?.unassign();
    }
    if (delta.hasPayloadChange) {
      this.#runners.forEach((runner) => {
        runner.reconcile();
      });
    }
    if (listsAllTasks(update)) {
      this.#strays.removeAll();
      this.#leases.releaseAllExcept((taskId) => this.#runners.has(taskId));
    }
  }

  #applyLogSettings(): void {
    const settings = this.#assignments.logSettings.get(LOG_SETTINGS_ID);
    this.#options.retainedLogs?.configure(settings);
    this.#options.setClusterLogDriver?.(settings?.driver);
  }

  #assignTask(taskId: string): void {
    const task = this.#assignments.tasks.get(taskId);
    if (task === undefined) {
      return;
    }
    const runner = this.#runners.get(taskId);
    if (runner !== undefined) {
      runner.assign(this.#oneOffTasks.effective(task));
      return;
    }
    this.#strays.adopt(taskId, (stray) => {
      const status = adoptedStatus(task.status, stray);
      this.#addRunner({ task: this.#oneOffTasks.effective(task), status }, stray);
    });
    this.#runners.get(taskId)?.reconcile();
  }

  #addRunner(
    state: Pick<TaskSnapshot, 'task' | 'status' | 'isRestored'>,
    found: ContainerSummary | undefined,
  ): void {
    const container = found === undefined ? NO_CONTAINER : observe(found);
    this.#runners.set(state.task.id, new TaskRunner(this.#runnerPorts, { ...state, container }));
    this.#leases.follow(state);
  }
}
