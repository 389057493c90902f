import type { Plan, PlanAction } from '@skep/contract';
import { withTimeout } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { StackGit } from '@skep/model';
import { isGitSyncPaused } from '@skep/orchestrator/core/commands/stack-hold';
import { requireStackGit } from '@skep/orchestrator/features/stacks/stack-git';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { GitAttempt } from '../deployments/git-attempt.ts';
import type { DeployResult } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { BuildingSync, isStillRunning } from './building-sync.ts';
import { buildCommit, isFinalBuildError } from './commit-builder.ts';
import { GitDeployer, conflictOf, isTransient, type GitDeployRequest } from './git-deployer.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import { awaitedImageOf, type AwaitedImage } from './image-retry.ts';
import { INITIAL_POLL_STATE, duePolls, type PollState } from './poll-schedule.ts';

/** The interval between two checks for due polls. */
const TICK_MS = 2000;
const POLL_TIMEOUT_MS = 60_000;
/** Each concurrent poll runs its own git processes. */
const POLLS_MAX = 4;
/** How long a client can read the error of a first deploy that has failed. */
const RESULT_RETENTION_MS = 600_000;

/** Polls the repositories of stacks and deploys new commits, one sync at a time per stack. */
export class GitSyncController<C extends Requester> implements Controller {
  readonly #ports: GitOpsPorts<C>;
  readonly #term: Term;
  readonly #abort = new AbortController();
  readonly #deployer: GitDeployer<C>;
  readonly #locks = new Map<string, Promise<unknown>>();
  readonly #states = new Map<string, PollState>();
  readonly #building = new Map<string, BuildingSync<C>>();
  /** The monotonic time of the next check, for each stack that waits for an image. */
  readonly #imageChecks = new Map<string, number>();
  #pollCount = 0;

  constructor(ports: GitOpsPorts<C>, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#deployer = new GitDeployer(ports, this.#abort.signal);
  }

  reconcile(): number {
    this.#reviewBuilds();
    // A poll waits for a running build, so that frequent pushes cannot keep every commit from being deployed.
    const idle = this.#ports
      .view((tx) => tx.list('stack'))
      .filter(({ name }) => !this.#locks.has(name) && this.#building.get(name)?.isRunning !== true);
    const due = duePolls(idle, this.#states, this.#ports.clock.nowMs());
    for (const { name, git } of due.slice(0, POLLS_MAX - this.#pollCount)) {
      void this.#poll(name, git);
    }
    idle.forEach(({ name }) => this.#checkImage(name));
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
    this.#imageChecks.delete(name);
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

  /** Returns the objects that were changed or removed by hand since the last deploy. */
  async drift({ name, caller }: GitDeployRequest<C>): Promise<PlanAction[]> {
    const { revision } = this.#ports.view((tx) => requireStackGit(tx, name));
    const { actions } = await this.#ports.stacks.plan(name, { revision }, caller);
    return actions.filter(({ op, drift = [] }) => op === 'create' || drift.length > 0);
  }

  /**
   * Deploys the head commit. Returns undefined if it is already deployed.
   * @throws SwarmError `unavailable` with `details.syncId` if the commit has builds. The sync then continues.
   */
  deploy(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    return this.withLock(request.name, request.timeoutMs, () => this.#deployLocked(request));
  }

  /** Like {@link deploy}, with changed settings. It reads them under the lock, so that no concurrent change is lost. */
  deployChange(
    request: GitDeployRequest<C>,
    change: (git: StackGit) => StackGit,
  ): Promise<DeployResult | undefined> {
    const { name, timeoutMs } = request;
    return this.withLock(name, timeoutMs, () =>
      this.#deployLocked({
        ...request,
        settings: change(this.#ports.view((tx) => requireStackGit(tx, name))),
      }),
    );
  }

  async #deployLocked(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    const { name, settings } = request;
    // New settings may fail without a poll of the stored ones, and a retry does not poll, so neither satisfies a webhook.
    if (settings === undefined && request.isRetry !== true) {
      this.#setState(name, { isRequested: false });
    }
    const attempt = new GitAttempt(this.#ports, name, request.caller.actor, this.#abort.signal);
    try {
      const deployed = await this.#sync({ ...request, attempt });
      this.#setState(name, { polledAtMs: this.#ports.clock.nowMs(), failures: 0 });
      return deployed;
    } catch (error) {
      if (isSwarmError(error) && !isTransient(error)) {
        await attempt.fail(error);
      }
      if (!isStillRunning(error)) {
        await this.#onFailure(request, error);
      }
      throw error;
    }
  }

  /** Returns the latest sync of a stack that has built images in this term, or is building them. */
  buildingSyncOf(name: string): BuildingSync<C> | undefined {
    return this.#building.get(name);
  }

  async #sync(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    const { name } = request;
    if (request.isPoll === true && this.#ports.view((tx) => isGitSyncPaused(tx, name))) {
      return undefined;
    }
    const prepared = await this.#deployer.prepare(request);
    this.#abort.signal.throwIfAborted();
    const previous = this.#building.get(name);
    if (prepared === undefined) {
      // The branch was reset to the deployed commit.
      if (previous?.isForNewCommit === true) {
        this.#cancelBuilds(name, replacedError(name));
      }
      return undefined;
    }
    if (previous?.isFor(prepared) === true) {
      if (previous.isRunning) {
        throw previous.stillRunning();
      }
      const { outcome } = previous;
      if (
        request.isPoll === true &&
        outcome !== undefined &&
        'error' in outcome &&
        isFinalBuildError(outcome.error)
      ) {
        throw outcome.error;
      }
    }
    this.#cancelBuilds(name, replacedError(name));
    if (prepared.plans.length === 0) {
      return this.#deployer.deploy(prepared);
    }
    const sync = new BuildingSync(this.#ports.newId(), prepared);
    this.#building.set(name, sync);
    void this.#buildAndDeploy(sync);
    throw sync.stillRunning();
  }

  /** The builds run without the lock, so that users can change the settings or deploy a newer commit meanwhile. */
  async #buildAndDeploy(sync: BuildingSync<C>): Promise<void> {
    const { clock, log } = this.#ports;
    const { prepared, abort, buildIds } = sync;
    const { request, settings, fetched, plans } = prepared;
    const { name } = request;
    const signal = AbortSignal.any([abort.signal, this.#abort.signal]);
    request.attempt?.startBuilds(request.isPoll === true);
    try {
      const builds = { name, fetched, plans, build: settings.build ?? {}, owner: settings.owner };
      const images = await buildCommit(this.#ports, builds, {
        signal,
        onStarted: (id) => {
          buildIds.push(id);
          request.attempt?.setBuilds(buildIds);
        },
      });
      await request.attempt?.completeBuilds();
      const deployed = await this.withLock(name, POLL_TIMEOUT_MS, () =>
        this.#deployer.deploy(prepared, images, signal),
      );
      this.#setState(name, { polledAtMs: clock.nowMs(), failures: 0 });
      sync.outcome = { deployed, atMs: clock.nowMs() };
      log.info({ stack: name, revision: deployed.stack.revision }, 'stack deployed from git');
    } catch (error) {
      await request.attempt?.fail(error);
      if (!signal.aborted) {
        await this.#onFailure(request, error);
      }
      sync.outcome = { error, atMs: clock.nowMs() };
      log.warn({ stack: name, reason: errorMessage(error) }, 'git sync failed');
    }
    this.#term.wake();
  }

  /** Requests a poll too, because the cancelled sync may have been the response to a webhook. */
  #cancelBuilds(name: string, reason: SwarmError): void {
    const sync = this.#building.get(name);
    if (sync?.isRunning === true) {
      sync.abort.abort(reason);
      this.#setState(name, { isRequested: true });
    }
  }

  /** Cancels the builds that can no longer be deployed, and drops the results for stacks that do not sync. */
  #reviewBuilds(): void {
    for (const [name, { prepared, outcome }] of this.#building) {
      const stack = this.#ports.view((tx) => tx.byName('stack', name));
      // With the lock, the sync may just have deployed.
      const conflict = this.#locks.has(name) ? undefined : conflictOf(prepared, stack);
      if (conflict !== undefined) {
        this.#cancelBuilds(name, conflict);
      }
      if (
        stack?.git === undefined &&
        this.#ports.clock.nowMs() - (outcome?.atMs ?? Infinity) > RESULT_RETENTION_MS
      ) {
        this.#building.delete(name);
      }
    }
  }

  /** New settings that fail are not stored, and neither is their error. */
  async #onFailure(request: GitDeployRequest<C>, error: unknown): Promise<void> {
    const { name, settings } = request;
    if (settings === undefined) {
      await this.#deployer.recordError(request, error);
      this.#setState(name, {
        polledAtMs: this.#ports.clock.nowMs(),
        failures: this.stateOf(name).failures + 1,
      });
    }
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

  /** Returns the image without which the deployed commit has failed. */
  awaitedImageOf(name: string): AwaitedImage | undefined {
    return this.#ports.view((tx) => awaitedImageOf(tx, name, this.#ports.clock.nowMs()));
  }

  #checkImage(name: string): void {
    const { clock, log } = this.#ports;
    const awaited = this.awaitedImageOf(name);
    if (awaited?.checkEveryMs === undefined) {
      this.#imageChecks.delete(name);
    } else if (this.#pollCount < POLLS_MAX && (this.#imageChecks.get(name) ?? 0) <= clock.monotonicMs()) {
      const { checkEveryMs } = awaited;
      this.#imageChecks.set(name, Infinity);
      this.#pollCount += 1;
      void this.#retry(name, awaited)
        .catch((error: unknown) => {
          if (!isStillRunning(error)) {
            log.warn({ stack: name, reason: errorMessage(error) }, 'git sync failed');
          }
        })
        .finally(() => {
          this.#pollCount -= 1;
          this.#imageChecks.set(name, clock.monotonicMs() + checkEveryMs);
        });
    }
  }

  /** Deploys the stored commit again if its image exists now, and nothing has replaced that commit during the check. */
  async #retry(name: string, { image, serviceId, deploymentId }: AwaitedImage): Promise<void> {
    if (!(await this.#ports.hasImage(image, serviceId))) {
      return;
    }
    await this.withLock(name, POLL_TIMEOUT_MS, async () => {
      if (
        this.awaitedImageOf(name)?.deploymentId === deploymentId &&
        this.#building.get(name)?.isRunning !== true
      ) {
        const caller = this.#ports.callerFor(this.#ports.view((tx) => requireStackGit(tx, name)).owner);
        await this.#deployLocked({
          name,
          caller,
          timeoutMs: POLL_TIMEOUT_MS,
          isPoll: true,
          isForced: true,
          isRetry: true,
        });
      }
    });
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
      if (!isStillRunning(error)) {
        log.warn({ stack: name, reason: errorMessage(error) }, 'git sync failed');
      }
    } finally {
      this.#pollCount -= 1;
    }
  }
}

function replacedError(name: string): SwarmError {
  return new SwarmError('cancelled', `a newer sync of stack ${name} has replaced this one`);
}
