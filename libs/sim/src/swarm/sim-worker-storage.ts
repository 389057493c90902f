import {
  applyAssignments,
  emptyAssignmentState,
  type AssignmentState,
  type WorkerStorage,
} from '@skep/agent/worker';
import { isTerminalState, type TaskStatus } from '@skep/model';
import type { AssignmentChange } from '@skep/wire';

interface Content {
  readonly assignments: AssignmentState;
  readonly statuses: Map<string, { readonly status: TaskStatus; readonly isAcked: boolean }>;
}

function copyOf({ assignments, statuses }: Content): Content {
  const { tasks, networks, peers, services, endpoints } = assignments;
  return {
    assignments: {
      // The other kinds are never persisted. The next session sends them again.
      ...emptyAssignmentState(),
      tasks: new Map(tasks),
      networks: new Map(networks),
      peers: new Map(peers),
      services: new Map(services),
      endpoints: new Map(endpoints),
    },
    statuses: new Map(statuses),
  };
}

/**
 * A worker's local storage. A process crash loses nothing. A power loss discards the writes since the last checkpoint,
 * which is taken periodically and whenever a task terminates.
 */
export class SimWorkerStorage implements WorkerStorage {
  /** Planted bug: task statuses are not loaded after a restart. */
  readonly #forgetsStatuses: boolean;
  #content: Content = { assignments: emptyAssignmentState(), statuses: new Map() };
  #durable = copyOf(this.#content);

  constructor(bugs: { readonly forgetsStatuses: boolean }) {
    this.#forgetsStatuses = bugs.forgetsStatuses;
  }

  /** Makes all writes so far durable. */
  checkpoint(): void {
    this.#durable = copyOf(this.#content);
  }

  copyFrom(other: SimWorkerStorage): void {
    this.#content = copyOf(other.#content);
  }

  powerLoss(): void {
    this.#content = copyOf(this.#durable);
  }

  load(): AssignmentState {
    return copyOf(this.#content).assignments;
  }

  loadStatuses(): Map<string, { readonly status: TaskStatus; readonly isAcked: boolean }> {
    return new Map(this.#forgetsStatuses ? [] : this.#content.statuses);
  }

  save(changes: readonly AssignmentChange[], options: { readonly isComplete: boolean }): void {
    applyAssignments(this.#content.assignments, {
      t: 'assignments',
      mode: options.isComplete ? 'complete' : 'incremental',
      resultsIn: '',
      changes: [...changes],
    });
  }

  saveStatuses(updates: readonly { readonly taskId: string; readonly status: TaskStatus }[]): void {
    for (const { taskId, status } of updates) {
      this.#content.statuses.set(taskId, { status, isAcked: false });
    }
    if (updates.some(({ status }) => isTerminalState(status.state))) {
      this.checkpoint();
    }
  }

  /** Simulated containers have no exec sessions. */
  loadShellEnds(): [] {
    return [];
  }

  saveShellEnds(): void {
    // Nothing to save.
  }

  markAcked(taskIds: readonly string[]): void {
    for (const taskId of taskIds) {
      const existing = this.#content.statuses.get(taskId);
      if (existing !== undefined) {
        this.#content.statuses.set(taskId, { ...existing, isAcked: true });
      }
    }
  }

  forgetTask(taskId: string): void {
    this.#content.statuses.delete(taskId);
  }

  clear(): void {
    this.#content = { assignments: emptyAssignmentState(), statuses: new Map() };
  }
}
