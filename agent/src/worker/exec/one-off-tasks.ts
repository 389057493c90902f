import type { Logger } from 'pino';

import { SwarmError, errorMessage } from '@skep/kernel';
import { compareTaskStates, isTerminalState, isClientRun, type Task, type TaskStatus } from '@skep/model';

import type { AttachedStreams, ContainerApi } from '../../engine/api/container-api.ts';
import { pump, type OpenStream } from '../stream/open-stream.ts';
import { forwardInput } from './exec-stream.ts';

/** The part of a task runner that a one-off task needs. */
interface Runner {
  readonly task: Task;
  readonly status: TaskStatus;
  readonly containerId: string | undefined;
  assign(task: Task): void;
}

export interface OneOffPorts {
  readonly containers: Pick<ContainerApi, 'attach' | 'resize'>;
  readonly log: Logger;
  runnerOf(taskId: string): Runner | undefined;
  /** Returns the task as the leader assigned it. */
  assignmentOf(taskId: string): Task | undefined;
}

/** The error codes for the start failures that Docker gives an exit code of their own. */
const START_ERRORS: Readonly<Record<string, string>> = {
  'start.command': 'command_not_found',
  'start.permission': 'command_not_executable',
};

/**
 * Connects one-off tasks to their clients. A task starts only when its client is attached, so no output is lost. It
 * stops when the stream ends, even if this node cannot reach the leader.
 */
export class OneOffTasks {
  readonly #ports: OneOffPorts;
  readonly #clients = new Map<string, 'attached' | 'gone'>();
  readonly #watchers = new Map<string, () => void>();

  constructor(ports: OneOffPorts) {
    this.#ports = ports;
  }

  /** Returns a task with the desired state that its client allows. Other tasks are unchanged. */
  effective(task: Task): Task {
    if (!isClientRun(task) || compareTaskStates(task.desiredState, 'running') > 0) {
      return task;
    }
    const client = this.#clients.get(task.id);
    return client === 'attached' ? task : { ...task, desiredState: client === 'gone' ? 'shutdown' : 'ready' };
  }

  /** Like {@link effective}, for a task from before a restart of swarmd, which ended all streams. */
  restored(task: Task): Task {
    if (isClientRun(task)) {
      this.#clients.set(task.id, 'gone');
    }
    return this.effective(task);
  }

  /** Called when the status of a task has changed. */
  changed(taskId: string): void {
    this.#watchers.get(taskId)?.();
  }

  removed(taskId: string): void {
    this.#clients.delete(taskId);
  }

  /** Serves a task's standard streams and exit code. The stream may arrive before the task's assignment. */
  async serve(stream: OpenStream, taskId: string): Promise<void> {
    try {
      const runner = await this.#until(stream, taskId, 'ready');
      if (!isClientRun(runner.task)) {
        throw new SwarmError('failed_precondition', `task ${taskId} is not a one-off task`);
      }
      if (!isTerminalState(runner.status.state)) {
        await this.#relay(stream, runner);
      }
      const { container, reason, err } = runner.status;
      const code = START_ERRORS[reason?.code ?? ''];
      if (code === undefined && container?.exitCode !== undefined) {
        stream.post({ exitCode: container.exitCode });
      } else {
        const message = err ?? 'the task was stopped before it started';
        stream.post({ error: { code: code ?? 'start_failed', message } });
      }
    } finally {
      this.#watchers.delete(taskId);
      this.#setClient(taskId, 'gone');
    }
  }

  async #relay(stream: OpenStream, runner: Runner): Promise<void> {
    const { containers, log } = this.#ports;
    const { task, containerId = '' } = runner;
    const streams = await containers.attach(containerId, { stdin: true, stdout: true, stderr: true });
    try {
      let size: { readonly rows: number; readonly cols: number } | undefined;
      const resize = (): void => {
        if (size !== undefined && runner.status.state === 'running') {
          containers.resize(containerId, size.rows, size.cols).catch((error: unknown) => {
            log.debug({ err: errorMessage(error) }, 'failed to resize a terminal');
          });
        }
      };
      forwardInput(stream, streams.stdin, (requested) => {
        size = requested;
        resize();
      });
      const output = pumpOutput(stream, streams);
      if (!stream.abort.signal.aborted) {
        this.#setClient(task.id, 'attached');
      }
      await this.#until(stream, task.id, 'running');
      resize();
      await this.#until(stream, task.id, 'complete');
      if (runner.status.container?.exitCode === undefined) {
        // The container never ran, so nothing else ends its streams.
        streams.detach();
      }
      const error = await output;
      if (error !== undefined) {
        throw error;
      }
    } finally {
      streams.detach();
    }
  }

  /** Waits until a task has reached a state. @throws SwarmError if the stream ends first. */
  async #until(stream: OpenStream, taskId: string, state: TaskStatus['state']): Promise<Runner> {
    const { signal } = stream.abort;
    while (!signal.aborted) {
      const runner = this.#ports.runnerOf(taskId);
      if (runner !== undefined && compareTaskStates(runner.status.state, state) >= 0) {
        return runner;
      }
      const { promise, resolve } = Promise.withResolvers<undefined>();
      const wake = (): void => {
        resolve(undefined);
      };
      this.#watchers.set(taskId, wake);
      signal.addEventListener('abort', wake);
      await promise;
      signal.removeEventListener('abort', wake);
    }
    throw new SwarmError('unavailable', 'the client of the task disconnected');
  }

  #setClient(taskId: string, client: 'attached' | 'gone'): void {
    const task = this.#ports.assignmentOf(taskId);
    if (task !== undefined && isClientRun(task)) {
      this.#clients.set(taskId, client);
      this.#ports.runnerOf(taskId)?.assign(this.effective(task));
    }
  }
}

/** Resolves when all output is sent, or with the error that prevented it. */
function pumpOutput(stream: OpenStream, { stdout, stderr }: AttachedStreams): Promise<Error | undefined> {
  return Promise.all([pump(stream, stdout, 'stdout'), stderr && pump(stream, stderr, 'stderr')]).then(
    () => undefined,
    (error: unknown) => new SwarmError('internal', `failed to read the output: ${errorMessage(error)}`),
  );
}
