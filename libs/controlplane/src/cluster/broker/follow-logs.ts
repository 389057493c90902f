import { defined, isSwarmError } from '@skep/kernel';
import { compareTaskStates, isTerminalState, type Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { LogCursor } from './log-cursor.ts';
import { MergedStream } from './merged-stream.ts';
import type { StreamChannel, StreamRequest } from './stream-api.ts';
import type { LeaderStreamPorts } from './stream-ports.ts';

export type LogRequest = Extract<StreamRequest, { kind: 'logs' }>;

/** Selects the tasks of a log stream, and decides when no more tasks can appear. */
export interface LogSelection {
  tasks(tx: ReadTx): Task[];
  isComplete(tx: ReadTx): boolean;
  /** Whether an event concerns a selected task or its service. */
  covers(event: StoreEvent): boolean;
}

/** Whether a task has reached or passed the state in which it gets a container. */
export function isPastPreparing(task: Task): boolean {
  return task.nodeId !== undefined && compareTaskStates(task.status.state, 'starting') >= 0;
}

/** Whether a task has or had a container. One that was rejected or stopped while it was preparing has no logs. */
export function hasLogs(task: Task): boolean {
  const { state, container } = task.status;
  const hasStarted = task.startedAtMs !== undefined || container?.containerId !== undefined;
  return isPastPreparing(task) && (hasStarted || !isTerminalState(state));
}

/**
 * Merges the logs of tasks into one stream. With `follow`, it includes tasks that start later, and resumes when a node
 * reconnects.
 */
export function readLogs(
  ports: LeaderStreamPorts,
  request: LogRequest,
  selection: LogSelection,
): StreamChannel {
  const reader = new LogReader(ports, request, selection);
  reader.start();
  return reader.merged;
}

class LogReader {
  readonly merged: MergedStream;
  readonly #ports: LeaderStreamPorts;
  readonly #request: LogRequest;
  readonly #selection: LogSelection;
  /** By task ID. */
  readonly #cursors = new Map<string, LogCursor>();
  /** Tasks whose stream is reopened when their node reconnects. */
  readonly #disconnected = new Set<string>();
  #stops: (() => void)[] = [];

  constructor(ports: LeaderStreamPorts, request: LogRequest, selection: LogSelection) {
    this.#ports = ports;
    this.#request = request;
    this.#selection = selection;
    this.merged = new MergedStream({
      endsWithSources: false,
      onEnd: () => {
        this.#stops.forEach((stop) => {
          stop();
        });
      },
    });
  }

  start(): void {
    this.#stops = [
      this.#ports.onApplied(({ events }) => {
        const covered = events.filter((event) => this.#selection.covers(event));
        if (covered.length > 0) {
          this.#onEvents(covered);
        }
      }),
      this.#ports.onSession((nodeId) => {
        this.#resumeNode(nodeId);
      }),
    ];
    this.#tasks().forEach((task) => {
      this.#read(task);
    });
    this.#updateEndCondition();
  }

  #tasks(): Task[] {
    return this.#ports.view((tx) => this.#selection.tasks(tx));
  }

  /** Examines only the changed tasks, because a service may have thousands of tasks and many readers. */
  #onEvents(events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        this.#read(event.new);
      } else if (event.kind === 'task') {
        this.#disconnected.delete(event.id);
      }
    }
    this.#updateEndCondition();
  }

  #read(task: Task): void {
    if (!this.#cursors.has(task.id) && hasLogs(task)) {
      this.#open(task);
    }
  }

  #updateEndCondition(): void {
    const isComplete = this.#ports.view((tx) => this.#selection.isComplete(tx));
    this.merged.endsWithSources = !this.#request.follow || (isComplete && this.#disconnected.size === 0);
  }

  /** Reopens the streams of a node that has reconnected. */
  #resumeNode(nodeId: string): void {
    for (const task of this.#disconnected.size === 0 ? [] : this.#tasks()) {
      if (task.nodeId === nodeId && this.#disconnected.delete(task.id)) {
        this.#open(task);
      }
    }
    this.#updateEndCondition();
  }

  #open(task: Task): void {
    const cursor = this.#cursors.get(task.id) ?? new LogCursor();
    this.#cursors.set(task.id, cursor);
    const nodeId = task.nodeId ?? '';
    try {
      const stream = this.#ports.openOnNode(nodeId, this.#openRequest(task.id, cursor));
      cursor.reopen();
      this.merged.add({
        stream,
        nodeId,
        taskId: task.id,
        dedupe: (lines) => cursor.advance(lines),
        onLost: () => {
          this.#onLost(task.id);
        },
      });
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      this.#onLost(task.id);
      this.merged.notice({
        type: 'notice',
        taskId: task.id,
        nodeId,
        code: error.code,
        message: error.message,
      });
    }
  }

  #openRequest(
    taskId: string,
    { sinceMs: readMs }: LogCursor,
  ): Parameters<LeaderStreamPorts['openOnNode']>[1] {
    const { follow, tail, sinceMs = readMs, untilMs, stdout, stderr, filter } = this.#request;
    return defined({
      kind: 'logs',
      taskId,
      follow,
      tail: readMs === undefined ? tail : -1,
      stdout,
      stderr,
      sinceMs: sinceMs === undefined ? undefined : Math.max(sinceMs, readMs ?? sinceMs),
      untilMs,
      filter,
    });
  }

  #onLost(taskId: string): void {
    if (this.#request.follow) {
      this.#disconnected.add(taskId);
      this.merged.endsWithSources = false;
    }
  }
}
