import type { Plan } from '@skep/contract';
import { withTimeout } from '@skep/io/timers';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { StackGit } from '@skep/model';

import type { Controller, Term } from '../leadership/controller.ts';
import type { DeployResult } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { GitDeployer, type GitDeployRequest } from './git-deployer.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import { INITIAL_POLL_STATE, duePolls, type PollState } from './poll-schedule.ts';

/** The interval between two checks for due polls. */
const TICK_MS = 2000;
const POLL_TIMEOUT_MS = 60_000;
/** Each concurrent poll runs its own git processes. */
const POLLS_MAX = 4;

/** Polls the repositories of stacks and deploys new commits, one sync at a time per stack. */
export class GitSyncController<C extends Requester> implements Controller {
  readonly #ports: GitOpsPorts<C>;
  readonly #term: Term;
  readonly #abort = new AbortController();
  readonly #deployer: GitDeployer<C>;
  readonly #locks = new Map<string, Promise<unknown>>();
  readonly #states = new Map<string, PollState>();
  #pollCount = 0;

  constructor(ports: GitOpsPorts<C>, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#deployer = new GitDeployer(ports, this.#abort.signal);
  }

  reconcile(): number {
    const idle = this.#ports.view((tx) => tx.list('stack')).filter(({ name }) => !this.#locks.has(name));
    const due = duePolls(idle, this.#states, this.#ports.clock.nowMs());
    for (const { name, git } of due.slice(0, POLLS_MAX - this.#pollCount)) {
      void this.#poll(name, git);
    }
    return TICK_MS;
  }

  /** Aborts syncs that have not written yet. `not_leader` makes a follower send its request to the next leader. */
  stop(): void {
    this.#abort.abort(new SwarmError('not_leader', 'this manager is no longer the leader'));
  }

  stateOf(name: string): PollState {
    return this.#states.get(name) ?? INITIAL_POLL_STATE;
  }

  forget(name: string): void {
    this.#states.delete(name);
  }

  /**
   * Schedules a poll for a webhook. Repeated requests are debounced. It resolves only after the leadership is confirmed:
   * a later leader starts with a poll, but one that is already in office may have polled before the push.
   * @throws SwarmError `not_leader` or `unavailable` if the webhook must be sent again.
   */
  async requestPoll(name: string): Promise<void> {
    this.#setState(name, { isRequested: true });
    this.#term.wake();
    await this.#ports.confirmLeadership();
    this.#abort.signal.throwIfAborted();
  }

  plan(...args: Parameters<GitDeployer<C>['plan']>): Promise<Plan> {
    return this.#deployer.plan(...args);
  }

  /** Deploys the head commit. Returns undefined if it is already deployed. */
  deploy(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    const { name, timeoutMs, settings } = request;
    const { clock } = this.#ports;
    return this.withLock(name, timeoutMs, async () => {
      // New settings may fail without a poll of the stored ones, so they do not satisfy a webhook.
      if (settings === undefined) {
        this.#setState(name, { isRequested: false });
      }
      try {
        const deployed = await this.#deployer.deploy(request);
        this.#setState(name, { polledAtMs: clock.nowMs(), failures: 0 });
        return deployed;
      } catch (error) {
        if (settings === undefined) {
          this.#setState(name, { polledAtMs: clock.nowMs(), failures: this.stateOf(name).failures + 1 });
        }
        throw error;
      }
    });
  }

  /** Runs `work` while no other sync of the stack runs. @throws SwarmError `deadline_exceeded`. */
  async withLock<T>(name: string, waitMs: number, work: () => Promise<T>): Promise<T> {
    for (let held = this.#locks.get(name); held !== undefined; held = this.#locks.get(name)) {
      const message = `a Git sync of stack ${name} is still in progress; try again in a minute`;
      await withTimeout(
        held.catch(() => undefined),
        waitMs,
        message,
        this.#ports.timers,
      );
    }
    const running = work();
    this.#locks.set(name, running);
    try {
      return await running;
    } finally {
      this.#locks.delete(name);
    }
  }

  #setState(name: string, change: Partial<PollState>): void {
    this.#states.set(name, { ...this.stateOf(name), ...change });
  }

  async #poll(name: string, { owner }: StackGit): Promise<void> {
    const { log } = this.#ports;
    this.#pollCount += 1;
    try {
      const caller = this.#ports.callerFor(owner);
      const deployed = await this.deploy({ name, caller, timeoutMs: POLL_TIMEOUT_MS, isPoll: true });
      if (deployed !== undefined) {
        log.info({ stack: name, revision: deployed.stack.revision }, 'stack deployed from git');
      }
    } catch (error) {
      log.warn({ stack: name, reason: errorMessage(error) }, 'git sync failed');
    } finally {
      this.#pollCount -= 1;
    }
  }
}
