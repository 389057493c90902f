import type { Logger } from 'pino';

import { defined, errorMessage, type Timers } from '@skep/kernel';
import { effectiveStopGraceNs, type ContainerHook, type Task, type TaskStatus } from '@skep/model';

import type { ExecApi, ExecConfig } from '../engine/api/exec-api.ts';
import { isPostStartDone } from './legacy-status.ts';
import { hookReason, type TaskFailure } from './task-reason.ts';

/** A command that has not ended by then never will; what takes longer belongs into a service of its own. */
const POST_START_MS_MAX = 3_600_000;
/** What the program keeps of its time to stop, however long the hooks take; half of it where there is less. */
const SIGNAL_MS = 2_000;
/** For a command's end to be heard of once its time is over. */
const KILL_MS = 250;
const TITLE_CHARS_MAX = 80;
const LAST_LINES = 5;
const LINE_CHARS_MAX = 200;

/** How far the commands after the start have come; a failure ends the task. */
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

/** Runs what a service wants to be run in a task's container beside its program. */
export class TaskHooks {
  readonly #ports: HookPorts;
  #postStart: PostStart | undefined;
  #isPreStopOver = false;
  #preStopFailure: string | undefined;

  constructor(ports: HookPorts, status: TaskStatus) {
    this.#ports = ports;
    this.#postStart = isPostStartDone(status) ? 'done' : undefined;
  }

  /** What failed before the container was told to stop. */
  get preStopFailure(): string | undefined {
    return this.#preStopFailure;
  }

  postStartOf({ spec }: Task): PostStart {
    return this.#postStart ?? (spec.container.hooks?.postStart?.length ? 'due' : 'done');
  }

  /** Begins with the commands after the start and answers when they are over; a container that has ended is no failure of theirs. */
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

  /** Runs the commands before the stop signal, once, and answers how much of the time to stop is left. Never rejects. */
  async beforeStop(task: Task, containerId: string): Promise<number> {
    const { container } = task.spec;
    const graceMs = effectiveStopGraceNs(container) / 1e6;
    const hooks = container.hooks?.preStop ?? [];
    if (hooks.length === 0 || this.#isPreStopOver) {
      return graceMs;
    }
    this.#isPreStopOver = true;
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

  /** One after the other; answers the first failure. */
  async #runAll({ kind, containerId, hooks, budgetMs }: HookCall): Promise<TaskFailure | undefined> {
    const untilMs = this.#ports.nowMs() + budgetMs;
    for (const hook of hooks) {
      const leftMs = Math.max(0, untilMs - this.#ports.nowMs());
      const problem = await this.#run(containerId, hook, leftMs);
      if (problem !== undefined) {
        const { why, exitCode, late, output = '' } = problem;
        const last = lastLines(output);
        const title = hook.command.join(' ').slice(0, TITLE_CHARS_MAX);
        return {
          // What matters first: lists of tasks cut it off.
          err: [`${kind} ${why}`, `"${title}"`, ...(last.length === 0 ? [] : [last.join('; ')])].join(': '),
          reason: hookReason({ hook: `${kind} "${title}"`, why, exitCode, late, last: last.at(-1) }),
        };
      }
    }
    return undefined;
  }

  async #run(containerId: string, hook: ContainerHook, leftMs: number): Promise<Problem | undefined> {
    const left = `${String(Math.round(leftMs / 1000))} s`;
    const late: Problem = { why: `timed out after ${left}`, late: left };
    const { command, user, privileged, workingDir, env } = hook;
    const config = defined<ExecConfig>({ cmd: command, user, privileged, workingDir, env });
    let cancel: () => void = () => undefined;
    const isOver = new Promise<Problem>((resolve) => {
      cancel = this.#ports.timers.after(leftMs + KILL_MS, () => {
        resolve(late);
      });
    });
    const ended = this.#ports.execs.run(containerId, config, { timeoutMs: leftMs, keepsLast: true }).then(
      ({ exitCode, output, isTimedOut }): Problem | undefined => {
        const text = output.toString('utf8');
        if (isTimedOut) {
          return { ...late, output: text };
        }
        return exitCode === 0
          ? undefined
          : { why: `exited with code ${String(exitCode)}`, exitCode, output: text };
      },
      (error: unknown): Problem => ({ why: 'could not be started', output: errorMessage(error) }),
    );
    try {
      // What a killed command has started may hold its output open for ever.
      return await Promise.race([ended, isOver]);
    } finally {
      cancel();
    }
  }
}

interface Problem {
  /** The time it was given, where it took longer. */
  readonly late?: string;
  /** Goes on after the command's name. */
  readonly why: string;
  readonly exitCode?: number;
  readonly output?: string;
}

/** The last lines of a command's output, shortened for an error message. */
export function lastLines(output: string): string[] {
  const lines = output.split('\n').flatMap((line) => line.trim() || []);
  return lines.slice(-LAST_LINES).map((line) => line.slice(0, LINE_CHARS_MAX));
}
