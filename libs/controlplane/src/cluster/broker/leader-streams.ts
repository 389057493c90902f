import { SwarmError, isSwarmError } from '@skep/kernel';
import { isClientRun, originServiceIdOf, type Task } from '@skep/model';
import { isTaskEnterable } from '@skep/model/task-readiness';
import { preStartTasksOf } from '@skep/orchestrator';
import type { StoreEvent } from '@skep/store';

import { isPastPreparing, readLogs, type LogRequest } from './follow-logs.ts';
import { HostClient } from './host-client.ts';
import { MergedStream, type StreamSource } from './merged-stream.ts';
import { openRetainedLogs, searchRetainedLogs } from './retained-logs.ts';
import type { StreamChannel, StreamRequest } from './stream-api.ts';
import type { LeaderStreamPorts } from './stream-ports.ts';

type StatsRequest = Extract<StreamRequest, { kind: 'stats' }>;
type OpenRun = (request: Extract<StreamRequest, { kind: 'run' }>) => StreamChannel;

/** Opens streams to agents over their sessions. Runs on the leader. */
export class LeaderStreams {
  readonly #ports: LeaderStreamPorts;
  readonly #hosts = new HostClient({ openStream: (request) => Promise.resolve(this.open(request)) });
  readonly #openRun: OpenRun;

  constructor(ports: LeaderStreamPorts, openRun: OpenRun) {
    this.#openRun = openRun;
    this.#ports = ports;
  }

  /** @throws SwarmError `not_found`, `failed_precondition` (not started yet), `unavailable` (node not connected). */
  open(request: StreamRequest): StreamChannel {
    switch (request.kind) {
      case 'exec':
        return this.#openExec(request);
      case 'run':
        return this.#openRun(request);
      case 'logs':
        if ('retained' in request) {
          return openRetainedLogs(this.#ports, request);
        }
        return 'taskId' in request ? this.#openTaskLogs(request) : this.#openServiceLogs(request);
      case 'findRetainedLogs':
        return searchRetainedLogs(this.#ports, this.#hosts, request);
      case 'stats':
        return this.#openStats(request);
      case 'host':
        return this.#openHost(request);
    }
  }

  #openHost({ nodeId, open }: Extract<StreamRequest, { kind: 'host' }>): StreamChannel {
    if (this.#ports.view((tx) => tx.get('node', nodeId)) === undefined) {
      throw new SwarmError('not_found', `node ${nodeId} not found`);
    }
    const merged = new MergedStream({ endsWithSources: true });
    merged.add({ stream: this.#ports.openOnNode(nodeId, open), nodeId });
    return merged;
  }

  #task(taskId: string): Task {
    const task = this.#ports.view((tx) => tx.get('task', taskId));
    if (task === undefined) {
      throw new SwarmError('not_found', `task ${taskId} not found`);
    }
    return task;
  }

  #openExec(request: Extract<StreamRequest, { kind: 'exec' }>): StreamChannel {
    const task = this.#task(request.taskId);
    // A client that resumes an exec session gets its remaining output, even if the task has ended.
    const mayHaveEnded = request.shell?.resume !== undefined;
    if (task.nodeId === undefined || (!isTaskEnterable(task) && !mayHaveEnded)) {
      throw new SwarmError(
        'failed_precondition',
        `task ${task.id} is ${task.status.state}; commands can only run in running tasks`,
      );
    }
    const merged = new MergedStream({ endsWithSources: true });
    const stream = this.#ports.openOnNode(task.nodeId, { ...request, env: request.env ?? [] });
    merged.add({ stream, nodeId: task.nodeId });
    return merged;
  }

  #openTaskLogs(request: LogRequest & { readonly taskId: string }): StreamChannel {
    const task = this.#task(request.taskId);
    if (!isPastPreparing(task) && !request.follow) {
      throw new SwarmError(
        'failed_precondition',
        `task ${task.id} is ${task.status.state} and has no logs yet`,
      );
    }
    // Waits for the task to start, and ends with its output.
    return readLogs(this.#ports, request, {
      tasks: (tx) => [tx.get('task', request.taskId)].filter((found) => found !== undefined),
      isComplete: (tx) => {
        const found = tx.get('task', request.taskId);
        return found === undefined || isPastPreparing(found);
      },
      covers: ({ kind, id }) => kind === 'task' && id === request.taskId,
    });
  }

  #openServiceLogs(request: LogRequest & { readonly serviceId: string }): StreamChannel {
    if (this.#ports.view((tx) => tx.get('service', request.serviceId)) === undefined) {
      throw new SwarmError('not_found', `service ${request.serviceId} not found`);
    }
    return readLogs(this.#ports, request, {
      tasks: (tx) => [...preStartTasksOf(tx, request.serviceId), ...tx.tasksByService(request.serviceId)],
      isComplete: (tx) => tx.get('service', request.serviceId) === undefined,
      covers: (event) =>
        event.kind === 'task'
          ? logsToService(event.new ?? event.old, request.serviceId)
          : event.kind === 'service' && event.id === request.serviceId,
    });
  }

  #openStats(request: StatsRequest): StreamChannel {
    const sources = new Map<string, { readonly source: StreamSource; readonly tasks: string }>();
    let stopWatching: () => void = () => undefined;
    const merged = new MergedStream({
      endsWithSources: false,
      onEnd: () => {
        stopWatching();
      },
    });
    const syncSources = (): void => {
      const desired = this.#statsTasks(request);
      for (const [nodeId, { source, tasks }] of sources) {
        if (desired.get(nodeId)?.join() !== tasks) {
          sources.delete(nodeId);
          merged.remove(source);
        }
      }
      for (const [nodeId, taskIds] of desired) {
        if (!sources.has(nodeId)) {
          try {
            const stream = this.#ports.openOnNode(nodeId, {
              kind: 'stats',
              taskIds,
              everyMs: request.everyMs,
            });
            const source = { stream, nodeId };
            sources.set(nodeId, { source, tasks: taskIds.join() });
            merged.add(source);
          } catch (error) {
            if (!isSwarmError(error)) {
              throw error;
            }
          }
        }
      }
    };
    syncSources();
    const stops = [
      this.#ports.onApplied((applied) => {
        if (applied.events.some((event) => event.kind === 'node' || isStartOrEnd(request, event))) {
          syncSources();
        }
      }),
      this.#ports.onSession((nodeId) => {
        // The node's streams ended with its previous session.
        sources.delete(nodeId);
        syncSources();
      }),
    ];
    stopWatching = () => {
      stops.forEach((stop) => {
        stop();
      });
    };
    return merged;
  }

  /** Returns the IDs of the selected running tasks, by node. */
  #statsTasks(request: StatsRequest): Map<string, string[]> {
    const tasks = this.#ports.view((tx) => {
      if (request.taskIds !== undefined) {
        return request.taskIds.flatMap((id) => tx.get('task', id) ?? []);
      }
      if (request.serviceId !== undefined) {
        return tx.tasksByService(request.serviceId);
      }
      return request.nodeId === undefined ? tx.list('task') : tx.tasksByNode(request.nodeId);
    });
    const byNode = new Map<string, string[]>();
    for (const task of tasks) {
      const nodeId = runsOn(task);
      const ids = byNode.get(nodeId ?? '');
      if (ids !== undefined) {
        ids.push(task.id);
      } else if (nodeId !== undefined) {
        byNode.set(nodeId, [task.id]);
      }
    }
    byNode.forEach((ids) => ids.sort());
    return byNode;
  }
}

/** The log of a service includes its `pre_start` steps. */
function logsToService(task: Task | undefined, serviceId: string): boolean {
  return task !== undefined && !isClientRun(task) && originServiceIdOf(task) === serviceId;
}

/** Returns the node of a running task, or undefined if the task is not running. */
function runsOn(task: Task | undefined): string | undefined {
  return task?.status.state === 'running' ? task.nodeId : undefined;
}

/** Whether a selected task has started or stopped. */
function isStartOrEnd({ taskIds, serviceId, nodeId }: StatsRequest, event: StoreEvent): boolean {
  if (event.kind !== 'task' || runsOn(event.old) === runsOn(event.new)) {
    return false;
  }
  const task = event.new ?? event.old;
  if (taskIds !== undefined) {
    return taskIds.includes(event.id);
  }
  return serviceId === undefined
    ? nodeId === undefined || task?.nodeId === nodeId
    : task?.serviceId === serviceId;
}
