import { SwarmError, newHexId, type Timers } from '@skep/kernel';
import { imageRepositoryOf, type Task, type TaskStatus } from '@skep/model';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import {
  failedStatus,
  nextStep,
  type ObservedContainer,
  type TaskSnapshot,
} from '../../../../agent/src/worker/task/task-machine.ts';
import type { FakeCluster } from '../../../manager/test/fake-cluster.ts';

/** The duration of one step of a task. */
const STEP_MS = 150;
/** The run time of `brief…` images. */
const BRIEF_MS = 2_000;
/** The exit code for SIGKILL, which always means an OOM kill here. */
const OOM_EXIT_CODE = 137;

/** The parts of the simulated cluster that the agents use. */
interface Environment extends Timers {
  readonly cluster: FakeCluster;
  readonly view: ReadTx;
  readonly nowMs: number;
  readonly changeInBatches: (fn: (tx: WriteTx) => void) => void;
}

interface LocalState {
  container: ObservedContainer;
  isStopping: boolean;
}

interface Report {
  readonly taskId: string;
  readonly status: TaskStatus;
}

/**
 * Simulates the agents of all nodes, using the real task state machine with fake containers. The image name selects the
 * behaviour: `missing…` is not found, `crash…` exits with 1 immediately, `brief…` exits with 0 after two seconds, and
 * `private/…` requires credentials.
 */
export class Agents {
  readonly #world: Environment;
  readonly #states = new Map<string, LocalState>();
  readonly #queue = new Set<string>();
  readonly #silent = new Set<string>();
  #isScheduled = false;

  constructor(world: Environment) {
    this.#world = world;
    world.cluster.first.store.onApplied((applied) => {
      this.#onApplied(applied);
    });
  }

  /** Stops processing a node's tasks. */
  silence(nodeId: string): void {
    this.#silent.add(nodeId);
  }

  /** Simulates an OOM kill of a running task. */
  runOutOfMemory(task: Task): void {
    this.#exit(task, OOM_EXIT_CODE);
  }

  #onApplied({ events }: AppliedEntry): void {
    for (const event of events) {
      if (event.kind === 'task' && event.new === undefined) {
        this.#states.delete(event.id);
      } else if (event.kind === 'task' && event.new?.nodeId !== undefined) {
        this.#enqueue(event.id);
      }
    }
  }

  #enqueue(taskId: string): void {
    this.#queue.add(taskId);
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#world.after(STEP_MS, () => {
        this.#isScheduled = false;
        this.#processQueue();
      });
    }
  }

  #processQueue(): void {
    const due = [...this.#queue];
    this.#queue.clear();
    const reports = due.flatMap((id) => {
      const task = this.#world.view.get('task', id);
      return task?.nodeId === undefined || this.#silent.has(task.nodeId) ? [] : this.#step(task);
    });
    if (reports.length > 0) {
      this.#world.changeInBatches((tx) => {
        reports.forEach(({ taskId, status }) => tx.setTaskStatus(taskId, status));
      });
    }
  }

  #step(task: Task): readonly Report[] {
    const local = this.#states.get(task.id) ?? { container: { kind: 'none' }, isStopping: false };
    this.#states.set(task.id, local);
    const snapshot: TaskSnapshot = {
      task,
      isAssigned: true,
      status: task.status,
      postStart: 'done',
      nowMs: this.#world.nowMs,
      ...local,
    };
    const step = nextStep(snapshot);
    const { image } = task.spec.container;
    switch (step.kind) {
      case 'report':
        return [{ taskId: task.id, status: step.status }];
      case 'prepare': {
        if (image.startsWith('missing')) {
          const error = new SwarmError('not_found', `manifest for ${image} not found`);
          return [{ taskId: task.id, status: failedStatus(snapshot, 'prepare', error) }];
        }
        const { registry, repository } = imageRepositoryOf(image);
        const hasCredentials = this.#world.view.list('login').some((login) => login.registry === registry);
        if (repository.startsWith('private/') && !hasCredentials) {
          const params = {
            ref: image,
            registry,
            command: `swarm registry login --username NAME ${registry}`,
          };
          const error = new SwarmError('unauthenticated', `${registry} requires credentials for ${image}`, {
            details: { reason: 'image.login', params },
          });
          return [{ taskId: task.id, status: failedStatus(snapshot, 'prepare', error) }];
        }
        local.container = { kind: 'created', id: containerId(task) };
        break;
      }
      case 'start': {
        const health = task.spec.container.healthcheck === undefined ? 'none' : 'healthy';
        local.container = { kind: 'running', id: containerId(task), pid: 4711, health };
        if (image.startsWith('crash')) {
          this.#exit(task, 1);
        } else if (image.startsWith('brief')) {
          this.#world.after(BRIEF_MS, () => {
            this.#exit(task, 0);
          });
        }
        break;
      }
      case 'stop':
        local.isStopping = true;
        this.#exit(task, 0);
        break;
      default:
        return [];
    }
    this.#enqueue(task.id);
    return [];
  }

  #exit(task: Task, exitCode: number): void {
    const local = this.#states.get(task.id);
    if (local?.container.kind === 'running') {
      const isOomKilled = exitCode === OOM_EXIT_CODE;
      local.container = { kind: 'exited', id: local.container.id, exitCode, isOomKilled, error: '' };
      this.#enqueue(task.id);
    }
  }
}

/** Derives a deterministic container ID from the task ID. */
function containerId({ id }: Task): string {
  return newHexId((count) => Uint8Array.from({ length: count }, (_, at) => id.charCodeAt(at % id.length)));
}
