import { defined, errorMessage, type Timers } from '@skep/kernel';
import type { ContainerHook, Task, TaskStatus } from '@skep/model';
import { effectiveStopGraceNs } from '@skep/model/defaults';
import type { Logger } from 'pino';

import type { ExecApi, ExecConfig } from '../../engine/api/exec-api.ts';
import { lastLines } from '../../process/last-lines.ts';
import { isPostStartDone } from './post-start-status.ts';
import { hookReason, type TaskFailure } from './task-reason.ts';

/** Timeout for all post_start hooks. Longer work belongs in a separate service. */
const POST_START_MS_MAX = 3_600_000;
/** Part of the grace period that is reserved for the stop signal, capped at half of the period. */
const SIGNAL_MS = 2_000;
/** Extra time for a timed-out hook to be killed and its exit observed. */
const KILL_MS = 250;
const TITLE_CHARS_MAX = 80;

/** The progress of the post_start hooks. A failure fails the task. */
export type PostStart = 'due' | 'running' | 'done' | TaskFailure;

export interface HookPorts {
  readonly execs: Pick<ExecApi, 'run'>;
  readonly timers: Timers;
  nowMs(): number;
  readonly log: Logger;
}

interface HookCall {
  readonly kind: 'post_start' | 'pre_stop';
  readonly containerId: string;
  readonly hooks: readonly ContainerHook[];
  readonly budgetMs: number;
}

/** Runs the post_start and pre_stop hooks of a task in its container. */
export class TaskHooks {
  readonly #ports: HookPorts;
  #postStart: PostStart | undefined;
  #hasRunPreStop = false;
  #preStopFailure: string | undefined;

  constructor(ports: HookPorts, status: TaskStatus) {
    this.#ports = ports;
    this.#postStart = isPostStartDone(status) ? 'done' : undefined;
  }

  /** The error message of a failed pre_stop hook. */
  get preStopFailure(): string | undefined {
    return this.#preStopFailure;
  }

  postStartOf({ spec }: Task): PostStart {
    return this.#postStart ?? (spec.container.hooks?.postStart?.length ? 'due' : 'done');
  }

  /** Runs the post_start hooks. A failure is ignored if the container has exited. */
  async afterStart(task: Task, containerId: string, isRunning: () => Promise<boolean>): Promise<void> {
    this.#postStart = 'running';
    const hooks = task.spec.container.hooks?.postStart ?? [];
    const failure = await this.#runAll({
      kind: 'post_start',
      containerId,
      hooks,
      budgetMs: POST_START_MS_MAX,
    });
    if (failure === undefined) {
      this.#postStart = 'done';
    } else if (await isRunning()) {
      this.#postStart = failure;
    }
  }

  /** Runs the pre_stop hooks once, and returns the remaining grace period. Never rejects. */
  async beforeStop(task: Task, containerId: string): Promise<number> {
    const { container } = task.spec;
    const graceMs = effectiveStopGraceNs(container) / 1e6;
    const hooks = container.hooks?.preStop ?? [];
    if (hooks.length === 0 || this.#hasRunPreStop) {
      return graceMs;
    }
    this.#hasRunPreStop = true;
    const startedAtMs = this.#ports.nowMs();
    const budgetMs = graceMs - Math.min(SIGNAL_MS, graceMs / 2);
    const failure = await this.#runAll({ kind: 'pre_stop', containerId, hooks, budgetMs });
    if (failure !== undefined) {
      this.#preStopFailure = failure.err;
      this.#ports.log.warn({ err: failure.err }, 'pre_stop hook failed; stopping the container anyway');
    }
    const usedMs = Math.max(0, this.#ports.nowMs() - startedAtMs);
    return Math.max(graceMs - usedMs, graceMs - budgetMs);
  }

  /** Runs hooks in order and returns the first failure. */
  async #runAll({ kind, containerId, hooks, budgetMs }: HookCall): Promise<TaskFailure | undefined> {
    const deadlineMs = this.#ports.nowMs() + budgetMs;
    for (const hook of hooks) {
      const remainingMs = Math.max(0, deadlineMs - this.#ports.nowMs());
      const problem = await this.#run(containerId, hook, remainingMs);
      if (problem !== undefined) {
        const { why, exitCode, late, output = '' } = problem;
        const last = lastLines(output);
        const title = hook.command.join(' ').slice(0, TITLE_CHARS_MAX);
        return {
          // The cause comes first, because task lists truncate the message.
          err: [`${kind} ${why}`, `"${title}"`, ...(last.length === 0 ? [] : [last.join('; ')])].join(': '),
          reason: hookReason({ hook: `${kind} "${title}"`, why, exitCode, late, last: last.at(-1) }),
        };
      }
    }
    return undefined;
  }

  async #run(
    containerId: string,
    hook: ContainerHook,
    remainingMs: number,
  ): Promise<HookFailure | undefined> {
    const timeout = `${String(Math.round(remainingMs / 1000))} s`;
    const late: HookFailure = { why: `timed out after ${timeout}`, late: timeout };
    const { command, user, privileged, workingDir, env } = hook;
    const config = defined<ExecConfig>({ cmd: command, user, privileged, workingDir, env });
    const deadline = Promise.withResolvers<HookFailure>();
    const cancel = this.#ports.timers.after(remainingMs + KILL_MS, () => deadline.resolve(late));
    const ended = this.#ports.execs
      .run(containerId, config, { timeoutMs: remainingMs, keepsLast: true })
      .then(
        ({ exitCode, output, isTimedOut }): HookFailure | undefined => {
          const text = output.toString('utf8');
          if (isTimedOut) {
            return { ...late, output: text };
          }
          return exitCode === 0
            ? undefined
            : { why: `exited with code ${String(exitCode)}`, exitCode, output: text };
        },
        (error: unknown): HookFailure => ({ why: 'could not be started', output: errorMessage(error) }),
      );
    try {
      // Children of a killed hook can keep its output open indefinitely.
      return await Promise.race([ended, deadline.promise]);
    } finally {
      cancel();
    }
  }
}

interface HookFailure {
  /** The formatted timeout, if the hook exceeded it. */
  readonly late?: string;
  /** The error message, without the hook's name that precedes it. */
  readonly why: string;
  readonly exitCode?: number;
  readonly output?: string;
}
