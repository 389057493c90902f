import { setTimeout as delay } from 'node:timers/promises';

import { LINEARIZABLE } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, isSwarmError, type ErrorCode } from '@skep/kernel';
import { blockingPreStart, isTerminalState, isJobMode, type StagedUpdate, type Task } from '@skep/model';

import { activeStageOf } from '@skep/model/staged-update';
import type { Connection } from '../connection/connection.ts';
import { ignoreDenied } from '../connection/errors.ts';
import { languageHeader, terminalReader } from '../terminal/locale.ts';
import { note } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import { formatSchedule } from '../terminal/schedule-text.ts';
import { formatStopped } from '../terminal/stopped-text.ts';
import {
  evaluateConvergence,
  type ServiceTarget,
  type ServiceSnapshot,
  type Convergence,
} from './convergence.ts';
import { WaitDeadline } from './deadline.ts';
import { lastLogLines, lastStepLines } from './last-lines.ts';
import { failedDependency, partialRollback, type Observed } from './outcome.ts';
import { unfinishedStepOf, withPreStart } from './pre-start.ts';
import { describeTask } from './slot-problems.ts';
import { volumeWaitOf } from './volume-wait.ts';

export const POLL_MS = 250;
/** A service has converged once it is stable for this long. After a crash loop it takes longer. */
const STABLE_MS = 1500;
const STABLE_AFTER_CRASH_MS = 15_000;
/** Long enough for a leader election. */
export const OUTAGE_MS = 30_000;
/** The reason of a pending task can be outdated until the scheduler has seen the latest change. */
const BLOCKED_MS = 3000;

export interface ConvergeOptions {
  readonly isQuiet: boolean;
  readonly limitMs: number | undefined;
  /** Whether the deployment has failed. The wait then ends, unless a rollback is running. */
  readonly hasFailed?: () => Promise<boolean>;
}

interface Failure {
  readonly code: ErrorCode;
  readonly message: string;
  /** A dependency failed: the wait for all other services ends too. */
  readonly isBlocked?: boolean;
}

/**
 * Shows the progress of services until all have converged and are stable. Scheduled jobs and stopped services have nothing to wait for,
 * and neither has an update that a user must promote.
 * @throws SwarmError with a one-line reason per service: a paused or rolled back update, an exhausted restart policy, a
 * crash loop, a failed dependency, or a timeout (`deadline_exceeded`).
 */
export async function converge(
  connection: Connection,
  services: readonly ServiceTarget[],
  { isQuiet, limitMs, hasFailed }: ConvergeOptions,
): Promise<'converged' | 'awaitingPromotion'> {
  const line = new ProgressLine(!isQuiet);
  for (const { spec, schedule, stopped } of services) {
    if (stopped !== undefined) {
      note(`${spec.name}: saved but not started: ${formatStopped({ spec })}`);
    } else if (schedule !== undefined) {
      line.end(`${spec.name}: scheduled, ${formatSchedule(schedule, Date.now())}`);
    }
  }
  const waiters = services
    .filter(({ schedule, stopped }) => schedule === undefined && stopped === undefined)
    .map((target) => new ServiceWaiter(connection, target, { line, limitMs }));
  const failures = new Map<string, Failure>();
  const isBlocked = (): boolean => [...failures.values()].some((failure) => failure.isBlocked === true);
  let pending = waiters;
  const isOver = async (): Promise<boolean> =>
    isBlocked() ||
    ((await hasFailed?.()) === true &&
      !pending.some(({ observed }) => observed?.view.updateStatus?.state === 'rollback_started'));
  while (pending.length > 0 && !(await isOver())) {
    const failed = new Set(failures.keys());
    const results = await Promise.all(
      pending.map(async (waiter) => [waiter, await waiter.poll(failed)] as const),
    );
    for (const [{ name }, result] of results) {
      if (typeof result === 'object') {
        failures.set(name, result);
      }
    }
    pending = results.flatMap(([waiter, result]) => (result === 'waiting' ? waiter : []));
    if (pending.length > 0) {
      await delay(POLL_MS);
    }
  }
  line.clear();
  const [first] = failures.values();
  if (first !== undefined || pending.length > 0) {
    const lines = [
      ...[...failures.values()].map(({ message }) => message),
      ...(await Promise.all(pending.map((waiter) => waiter.abandon()))).flat(),
      partialRollback(waiters.flatMap(({ observed }) => observed ?? [])) ?? [],
    ];
    throw new SwarmError(
      isBlocked() ? 'failed_precondition' : (first?.code ?? 'deadline_exceeded'),
      lines.flat().join('\n'),
    );
  }
  return waiters.some(({ awaitsPromotion }) => awaitsPromotion) ? 'awaitingPromotion' : 'converged';
}

function blockedFailure(name: string, reason: string): Failure {
  return { code: 'failed_precondition', message: `service ${name}: ${reason}`, isBlocked: true };
}

class ServiceWaiter {
  readonly #connection: Connection;
  readonly #target: ServiceTarget;
  readonly #line: ProgressLine;
  readonly #deadline: WaitDeadline;
  #convergedSinceMs: number | undefined;
  #blockedSinceMs: number | undefined;
  #observed: Observed | undefined;
  #status: Convergence | undefined;
  #lastResponseMs = performance.now();

  constructor(
    connection: Connection,
    target: ServiceTarget,
    { line, limitMs }: { readonly line: ProgressLine; readonly limitMs: number | undefined },
  ) {
    this.#connection = connection;
    this.#target = target;
    this.#line = line;
    this.#deadline = new WaitDeadline(limitMs, performance.now());
  }

  get name(): string {
    return this.#target.spec.name;
  }

  get observed(): Observed | undefined {
    return this.#observed;
  }

  get awaitsPromotion(): boolean {
    return this.#stage?.waitsFor === 'promotion';
  }

  get #stage(): StagedUpdate | undefined {
    const view = this.#observed?.view;
    return view?.specVersion === this.#target.specVersion ? activeStageOf(view) : undefined;
  }

  /** Describes a service whose wait was aborted. */
  async abandon(): Promise<string[]> {
    const convergence = this.#status;
    if (convergence?.state !== 'waiting') {
      return [];
    }
    await this.#showDetails(convergence);
    const cause = convergence.task === undefined ? convergence.blocked : this.#causeOf(convergence.task);
    return [
      `service ${this.name}: not finished: ${convergence.text}${cause === undefined ? '' : `  (${cause})`}`,
    ];
  }

  /** Polls the service once. `failed` names the services of the same change that have failed. */
  async poll(failed: ReadonlySet<string>): Promise<'converged' | 'waiting' | Failure> {
    const nowMs = performance.now();
    let snapshot: ServiceSnapshot;
    try {
      snapshot = await this.#fetchSnapshot();
      this.#lastResponseMs = nowMs;
    } catch (error) {
      return this.#onPollError(error, nowMs);
    }
    const convergence = withPreStart(evaluateConvergence(this.#target, snapshot), snapshot);
    const { name } = this.#target.spec;
    this.#status = convergence;
    this.#observed = { target: this.#target, view: snapshot.view, tasks: snapshot.tasks };
    if (convergence.state === 'failed') {
      await this.#showDetails(convergence);
      return { code: convergence.code, message: `service ${name}: ${convergence.reason}` };
    }
    if (this.awaitsPromotion) {
      this.#line.clear();
      note(
        `${name}: waiting for promotion; run "swarm service promote ${name}" or "swarm service rollback ${name}"`,
      );
      return 'converged';
    }
    if (convergence.state === 'converged') {
      this.#convergedSinceMs ??= nowMs;
      if (nowMs - this.#convergedSinceMs >= (convergence.hasCrashed ? STABLE_AFTER_CRASH_MS : STABLE_MS)) {
        this.#line.end(`${name}: converged, ${convergence.text}`);
        return 'converged';
      }
    } else {
      this.#convergedSinceMs = undefined;
      const dependency = failedDependency(this.#observed, failed);
      if (dependency !== undefined) {
        return blockedFailure(
          name,
          convergence.blocked ?? `The update is blocked by ${dependency}, which failed.`,
        );
      }
    }
    return this.#wait(
      convergence,
      convergence.state === 'waiting' ? volumeWaitOf(snapshot.tasks) : undefined,
      nowMs,
    );
  }

  async #wait(
    convergence: Exclude<Convergence, { state: 'failed' }>,
    volume: ReturnType<typeof volumeWaitOf>,
    nowMs: number,
  ): Promise<'waiting' | Failure> {
    const { name, mode } = this.#target.spec;
    const task = volume?.task ?? (convergence.state === 'waiting' ? convergence.task : undefined);
    const cause = task === undefined ? '' : this.#causeOf(task);
    const reason = cause === '' ? '' : `  (${cause})`;
    this.#line.show(`${name}: ${convergence.text}${reason}`, name);
    const blocked = convergence.state === 'waiting' ? convergence.blocked : undefined;
    if (this.#staysBlocked(blocked !== undefined || volume?.isBlocked === true, nowMs)) {
      this.#showRemedy();
      return blocked === undefined
        ? { code: 'failed_precondition', message: `service ${name}: ${cause} (see "swarm why ${name}")` }
        : blockedFailure(name, blocked);
    }
    const isBusy = volume !== undefined || this.#isTimedByLeader() || (isJobMode(mode) && task === undefined);
    const expiry = this.#deadline.check(convergence.text, { hasReason: task !== undefined, isBusy }, nowMs);
    if (expiry === undefined) {
      return 'waiting';
    }
    await this.#showDetails(convergence);
    return { code: 'deadline_exceeded', message: `service ${name}: ${expiry}: ${convergence.text}${reason}` };
  }

  /** The leader ends a `pre_start` run at its deadline, and the step of a canary after its duration. */
  #isTimedByLeader(): boolean {
    return (
      blockingPreStart(this.#observed?.view ?? {})?.state === 'running' ||
      this.#stage?.waitsFor === 'duration'
    );
  }

  async #lastLines(convergence: Convergence): Promise<string[]> {
    const stepId = this.#observed && unfinishedStepOf(this.#target, this.#observed.view);
    if (stepId !== undefined) {
      return lastStepLines(this.#connection, stepId);
    }
    const task = convergence.state === 'converged' ? undefined : convergence.task;
    return task === undefined ? [] : lastLogLines(this.#connection, task);
  }

  #staysBlocked(isBlocked: boolean, nowMs: number): boolean {
    this.#blockedSinceMs = isBlocked ? (this.#blockedSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#blockedSinceMs ?? nowMs) >= BLOCKED_MS;
  }

  /** Tolerates a short outage. A removed service is a failure. */
  #onPollError(error: unknown, nowMs: number): 'waiting' | Failure {
    if (isSwarmError(error) && error.code === 'not_found') {
      return { code: 'not_found', message: `service ${this.#target.spec.name}: removed while waiting` };
    }
    if (
      isSwarmError(error) &&
      ERROR_MAPPINGS[error.code].isRetryable &&
      nowMs - this.#lastResponseMs < OUTAGE_MS
    ) {
      return 'waiting';
    }
    throw error;
  }

  async #fetchSnapshot(): Promise<ServiceSnapshot> {
    const { client } = this.#connection;
    const { id } = this.#target;
    // A manager without a leader rejects linearizable reads, so frozen data never counts as converged.
    const headers = { ...LINEARIZABLE, ...languageHeader() };
    const [view, { items: tasks }] = await Promise.all([
      client.call('getService', { params: { service: id }, headers }),
      client.call('listTasks', { query: { service: [id] }, headers }),
    ]);
    const isStopping = tasks.some(
      ({ status, desiredState }) => status.state === 'running' && desiredState !== 'running',
    );
    const down = isStopping
      ? ((await client.call('listNodes', { query: { state: 'down' }, headers }).catch(ignoreDenied))?.items ??
        [])
      : [];
    const nowMs = Date.now();
    const downNodeIds = new Set(down.map((node) => node.id));
    return { view, tasks, downNodeIds, nowMs, reader: terminalReader(nowMs) };
  }

  /** The service explains failed attempts, including their count. A task explains why it waits. */
  #causeOf(task: Task): string {
    const why = isTerminalState(task.status.state) ? this.#observed?.view.why : undefined;
    return why?.headline ?? describeTask(task);
  }

  /** Prints the last log lines of the failing task, which often contain the only explanation, and the remedy. */
  async #showDetails(convergence: Convergence): Promise<void> {
    const { labels } = terminalReader(Date.now()).texts;
    const lines = await this.#lastLines(convergence);
    if (lines.length > 0) {
      this.#line.clear();
      note(`${this.name}: ${labels.lines}`);
      lines.forEach((text) => note(`  ${text}`));
    }
    this.#showRemedy();
  }

  #showRemedy(): void {
    const { next = '', command } = this.#observed?.view.why ?? {};
    if (next !== '') {
      this.#line.clear();
      note(`${this.name}: ${next}${command === undefined ? '' : `\n  ${command}`}`);
    }
  }
}
