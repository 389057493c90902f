import { hash } from 'node:crypto';

import { defined } from '@skep/kernel';
import {
  DEFAULT_CLUSTER_SETTINGS,
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  compareTaskStates,
  isActiveTask,
  isLostTask,
  isStatusStale,
  isTerminalState,
  type Cluster,
  type Node,
  type NodeSpec,
  type ServiceSpec,
  type Task,
  type TaskState,
  type TaskStatus,
} from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { recordReport } from '@skep/orchestrator';
import { createCluster } from '@skep/orchestrator/admin/cluster/cluster';
import {
  encodeEntry,
  toEntries,
  type WriteTx,
  type NewObject,
  type Store,
  type StoreEvent,
} from '@skep/store';

import { MemoryState } from '../../../consensus/state/testing/memory-state.ts';
import { ControlLoops, type ControlLoopPorts } from '../control-loops.ts';

/** How tasks of an image behave on a fake node. */
export interface ImageBehaviour {
  /** The final state of the task. */
  readonly endsAs?: 'failed' | 'rejected' | 'complete';
  /** How long the task runs before it ends. If absent, it ends without running. */
  readonly runsMs?: number;
  /** The reason code of a rejection. */
  readonly reason?: string;
  readonly params?: Readonly<Record<string, string>>;
  /** The error message of a rejection. */
  readonly err?: string;
}

/** More passes without any progress of the clock are an endless loop. */
const PASSES_AT_ONCE_MAX = 2000;

interface Options extends Pick<ControlLoopPorts, 'createMax'> {
  /** A store that already has a cluster object. */
  readonly store?: Store;
  readonly nowMs?: number;
}

/**
 * A deterministic single-manager cluster without Raft: the store, the control loops and fake agents on a simulated
 * clock. A commit takes `commitMs`, and each task state transition takes `stepMs`.
 */
export class MiniCluster extends MemoryState {
  readonly images = new Map<string, ImageBehaviour>();
  /** The nodes whose agents do not respond. */
  readonly silent = new Set<string>();
  /** Called after each applied entry. */
  check: (() => void) | undefined;
  commitMs = 5;
  /** The number of upcoming passes whose writes are rejected, as after a conflict. */
  passesToReject = 0;
  stepMs = 20;
  readonly loops: ControlLoops;
  readonly #busy = new Set<string>();
  /** The images and the silent nodes at the last applied entry. */
  #environment = '';
  #passes = { atMs: 0, count: 0 };

  constructor(seed = 1, { store, nowMs, ...limits }: Options = {}) {
    super(seed, store);
    this.nowMs = nowMs ?? this.nowMs;
    this.store.onApplied(({ events }) => {
      this.check?.();
      this.#affectedTasks(events).forEach((task) => this.#stepTask(task));
    });
    this.loops = new ControlLoops({
      ...this.ports,
      ...limits,
      change: (fn, onDone) => this.#commit(fn, onDone),
    });
    if (store === undefined) {
      this.run((tx) => createCluster(tx, aCluster(), this));
    }
    this.loops.start();
  }

  #commit(fn: (tx: WriteTx) => void, onDone: (isOk: boolean) => void): void {
    const entries = toEntries(this.store.plan(fn, this), this).map(encodeEntry);
    this.#passes = { atMs: this.nowMs, count: this.#passes.atMs === this.nowMs ? this.#passes.count + 1 : 1 };
    if (this.#passes.count > PASSES_AT_ONCE_MAX) {
      throw new Error(`the control loops do not come to rest:\n${this.describe()}`);
    }
    if (entries.length > 0 && this.passesToReject > 0) {
      this.passesToReject -= 1;
      this.after(this.commitMs, () => onDone(false));
      return;
    }
    this.after(this.commitMs, () => {
      const results = entries.map((bytes) => this.store.apply(bytes, this.store.logIndex + 1));
      onDone(results.every(({ error }) => error === undefined));
    });
  }

  /** Advances the clock until `isDone`, by at most `limitMs`. Returns the elapsed time. */
  until(isDone: () => boolean, limitMs = 120_000): number {
    const startMs = this.nowMs;
    while (!isDone()) {
      if (!this.fireNext(startMs + limitMs)) {
        throw new Error(`not reached within ${String(limitMs)} ms:\n${this.describe()}`);
      }
    }
    return this.nowMs - startMs;
  }

  addNode(id: string, changes: Partial<NodeSpec> = {}): void {
    this.run((tx) =>
      tx.create('node', {
        id,
        spec: { role: 'worker', availability: 'active', ...changes },
        description: {
          hostname: id,
          platform: { os: 'linux', architecture: 'x86_64' },
          resources: { nanoCpus: 4e9, memoryBytes: 8 * 1024 ** 3 },
          engine: { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
        },
        status: { state: 'ready', addr: '10.1.0.1' },
      }),
    );
  }

  patchNode(id: string, changes: Partial<NodeSpec>): void {
    this.run((tx) => {
      const node = tx.get('node', id) as Node;
      tx.update('node', { ...node, spec: { ...node.spec, ...changes } });
    });
  }

  /** Simulates a host failure: the agent goes silent, and the node gets `status` after `afterMs`. */
  killNode(id: string, afterMs = 3000, status: Omit<Node['status'], 'addr'> = { state: 'down' }): void {
    this.silent.add(id);
    this.after(afterMs, () => this.#setNodeState(id, status));
  }

  /** Brings a failed host back. */
  reviveNode(id: string): void {
    this.silent.delete(id);
    this.#setNodeState(id, { state: 'ready' });
  }

  #setNodeState(id: string, status: Omit<Node['status'], 'addr'>): void {
    this.run((tx) => {
      const node = tx.get('node', id);
      if (node !== undefined) {
        tx.patch('node', id, { status: { ...status, addr: node.status.addr, sinceMs: this.nowMs } });
      }
    });
  }

  /** Returns the changed tasks, or all tasks after the test has changed an image or a host. */
  #affectedTasks(events: readonly StoreEvent[]): Task[] {
    const previous = this.#environment;
    this.#environment = JSON.stringify([...this.images, ...this.silent]);
    return this.#environment === previous
      ? events.flatMap((event) => (event.kind === 'task' && event.new !== undefined ? [event.new] : []))
      : this.view.list('task');
  }

  protected behaviourOf(image: string): ImageBehaviour {
    return this.images.get(image) ?? {};
  }

  /** Schedules the fake agent's next step for a task, if there is one. */
  #stepTask(task: Task | undefined): void {
    this.#answerProof(task);
    if (task?.nodeId === undefined || this.#busy.has(task.id) || this.silent.has(task.nodeId)) {
      return;
    }
    const isStopping = compareTaskStates(task.desiredState, 'running') > 0;
    const next = isLostTask(task)
      ? confirmedState(task)
      : isStopping
        ? stoppedState(task)
        : this.#nextState(task);
    if (next === undefined) {
      return;
    }
    const details = detailsOf(task, next.state, this.behaviourOf(task.spec.container.image));
    this.#busy.add(task.id);
    this.after(next.inMs, () => {
      this.#busy.delete(task.id);
      if (task.nodeId === undefined || this.silent.has(task.nodeId)) {
        return;
      }
      const status = { state: next.state, message: next.state, ...details, atMs: this.nowMs };
      this.run((tx) => recordReport(tx, task.id, status));
      // An outdated report causes no event.
      this.#stepTask(this.view.get('task', task.id));
    });
  }

  /** Reports a running task again, also while its exit is scheduled. */
  #answerProof(task: Task | undefined): void {
    if (task?.proof !== 'requested' || task.status.state !== 'running') {
      return;
    }
    this.after(0, () => {
      const { status = task.status } = this.view.get('task', task.id) ?? {};
      if (!this.silent.has(task.nodeId ?? '')) {
        this.run((tx) => recordReport(tx, task.id, status));
      }
    });
  }

  #nextState(task: Task): { state: TaskState; inMs: number } | undefined {
    const behaviour = this.behaviourOf(task.spec.container.image);
    switch (task.status.state) {
      case 'assigned':
        return behaviour.endsAs === 'rejected'
          ? { state: 'rejected', inMs: this.stepMs }
          : { state: 'ready', inMs: this.stepMs };
      case 'ready':
        if (task.desiredState === 'ready') {
          return undefined;
        }
        return behaviour.endsAs !== undefined && behaviour.runsMs === undefined
          ? { state: behaviour.endsAs, inMs: this.stepMs }
          : { state: 'running', inMs: this.stepMs };
      case 'running':
        return behaviour.endsAs === undefined
          ? undefined
          : { state: behaviour.endsAs, inMs: behaviour.runsMs ?? 0 };
      default:
        return undefined;
    }
  }

  /** Returns the active tasks of a service. */
  tasks(serviceId: string): Task[] {
    return this.view
      .tasksByService(serviceId)
      .filter(isActiveTask)
      .sort((a, b) => a.slot - b.slot || (a.id < b.id ? -1 : 1));
  }

  running(serviceId: string): Task[] {
    return this.tasks(serviceId).filter((task) => task.status.state === 'running');
  }

  describe(): string {
    return this.view
      .list('task')
      .map(
        (task) =>
          `${task.serviceName}.${String(task.slot)} ${task.id.slice(0, 4)} v${String(task.specVersion)} ${task.nodeId ?? '-'} ${task.desiredState}/${task.status.state} ${task.status.err ?? ''}`,
      )
      .join('\n');
  }
}

/** Returns the fields that an agent reports with a state. */
function detailsOf({ id, spec }: Task, state: TaskState, behaviour: ImageBehaviour): Partial<TaskStatus> {
  const containerId = hash('sha256', id);
  const { reason: code, params, err = 'task: non-zero exit (1)' } = behaviour;
  switch (state) {
    case 'rejected':
      return code === undefined ? { err } : { err, reason: defined({ code, params }) };
    case 'failed':
      return {
        err,
        reason: { code: 'run.exit', params: { code: '1' } },
        container: { containerId, exitCode: 1 },
      };
    case 'running':
      return {
        container: { containerId, pid: 4711, ...(spec.container.healthcheck && { health: 'healthy' }) },
      };
    case 'complete':
    case 'shutdown':
      return { container: { containerId, exitCode: 0 } };
    default:
      return {};
  }
}

function confirmedState({ status }: Task): { state: TaskState; inMs: number } | undefined {
  return isStatusStale(status) ? { state: status.state, inMs: 20 } : undefined;
}

function stoppedState(task: Task): { state: TaskState; inMs: number } | undefined {
  return isTerminalState(task.status.state) ? undefined : { state: 'shutdown', inMs: 50 };
}

/** A cluster without reservations and release safeguards. A test turns on what it examines. */
export function aCluster(): NewObject<Cluster> {
  return {
    ...DEFAULT_CLUSTER_SETTINGS,
    portReadiness: false,
    startFirst: false,
    pinDigests: false,
    systemReserved: { nanoCpus: 0, memoryBytes: 0 },
    id: 'cluster',
    spec: defaultClusterSpec(),
    ca: { certificatePem: '', keyPem: '', fingerprint: '' },
    joinTokens: { worker: 'SWMTKN-1-worker', manager: 'SWMTKN-1-manager' },
    addressPools: ['10.0.0.0/8'],
    subnetPrefixLength: 24,
    dataPathPort: 4789,
  };
}

export function aSpec(name: string, replicas: number, changes: Partial<ServiceSpec> = {}): ServiceSpec {
  return {
    name,
    task: { container: { image: 'good:1' } },
    mode: { type: 'replicated', replicas },
    ...changes,
  };
}
