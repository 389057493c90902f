import {
  CHECKS,
  evaluateInSteps,
  type Check,
  type CheckResult,
  type HealthReport,
  type Observations,
} from '@skep/health';
import { runStepsInSlices } from '@skep/io/concurrency';
import { runSteps, type Clock, type Steps, type Timers } from '@skep/kernel';
import { detachedView, type ReadTx } from '@skep/store';

import { certificateExpiryMs } from '../../cluster/ca/certificate-expiry.ts';
import type { Controller } from '../../consensus/leadership/controller.ts';
import type { ChangesState } from '../../consensus/state/state-access.ts';
import { SummaryCache } from './summary-cache.ts';

/** The interval at which the nodes send usage samples, and at which start times are recorded without a reader. */
const INTERVAL_MS = 10_000;
/** Up to this number of tasks, an evaluation costs about as much as a request, so each reader gets a new one. */
const UNCACHED_TASKS_MAX = 1000;
/** In a larger cluster, a report is reused for this long after a change, and for one interval without a change. */
const CHANGE_DELAY_MS = 1000;
/** The check of usage reads the sample of every task that has a limit. Its findings need minutes of high usage. */
const USAGE_INTERVAL_MS = 60_000;

/** An evaluation of this many tasks and services takes about 30 ms. */
const UNSLICED_OBJECTS_MAX = 3000;

export interface HealthPorts extends Pick<ChangesState, 'view'> {
  readonly clock: Clock;
  /** Without timers, an evaluation never pauses. */
  readonly timers?: Timers;
  readonly observe: () => Observations;
}

interface Cached<T> {
  readonly value: T;
  readonly atMs: number;
}

const inputsOf = (tx: ReadTx, observed: Observations): string =>
  JSON.stringify({ ...observed, usage: undefined, rev: tx.logIndex });

/** Runs the checks on a manager. Findings are derived from the state, and are never stored. */
export class HealthMonitor implements Controller {
  readonly #ports: HealthPorts;
  readonly #summaries = new SummaryCache();
  #report: Cached<HealthReport> | undefined;
  #inputs = '';
  #evaluation: Promise<HealthReport> | undefined;
  #usage: Cached<CheckResult> | undefined;

  constructor(ports: HealthPorts) {
    this.#ports = ports;
  }

  async reconcile(): Promise<number> {
    await this.reportInSlices();
    return INTERVAL_MS;
  }

  report(): HealthReport {
    const observed = this.#ports.observe();
    return this.#cachedReport(observed) ?? this.#ports.view((tx) => runSteps(this.#evaluate(tx, observed)));
  }

  /** Like {@link report}, and lets other work run between the checks of a large cluster. Callers share one evaluation. */
  async reportInSlices(): Promise<HealthReport> {
    const { view, timers } = this.#ports;
    if (
      timers === undefined ||
      view((tx) => tx.count('task') + tx.count('service')) <= UNSLICED_OBJECTS_MAX
    ) {
      return this.report();
    }
    const observed = this.#ports.observe();
    const cached = this.#cachedReport(observed);
    if (cached !== undefined) {
      return cached;
    }
    const pause = (): Promise<void> => new Promise((resolve) => void timers.after(0, resolve));
    if (this.#evaluation === undefined) {
      const tx = view(detachedView);
      this.#evaluation = runStepsInSlices(this.#evaluate(tx, observed), 1, pause).finally(() => {
        tx.close();
        this.#evaluation = undefined;
      });
    }
    return this.#evaluation;
  }

  #cachedReport(observed: Observations): HealthReport | undefined {
    const isUnchanged = this.#ports.view((tx) => inputsOf(tx, observed)) === this.#inputs;
    return this.#cached(this.#report, isUnchanged ? INTERVAL_MS : CHANGE_DELAY_MS);
  }

  *#evaluate(tx: ReadTx, observed: Observations): Steps<HealthReport> {
    const { clock } = this.#ports;
    const [nowMs, atMs, inputs] = [clock.nowMs(), clock.monotonicMs(), inputsOf(tx, observed)];
    // After a gap, a finding may have ended and returned.
    const previous = this.#isRecent(this.#report, 12 * INTERVAL_MS) ? this.#report?.value : undefined;
    const nodes = tx.list('node');
    const state = {
      ...observed,
      tx,
      nowMs,
      nodes,
      nodeOf: (id: string) => tx.get('node', id),
      services: yield* this.#summaries.services(tx, nodes, nowMs),
      expiryOf: certificateExpiryMs,
    };
    const value = yield* evaluateInSteps({ ...CHECKS, usage: this.#checkUsage }, state, previous);
    this.#report = { value, atMs };
    this.#inputs = inputs;
    return value;
  }

  readonly #checkUsage: Check = (state) => {
    const result = this.#cached(this.#usage, USAGE_INTERVAL_MS);
    if (result !== undefined) {
      return result;
    }
    this.#usage = { atMs: this.#ports.clock.monotonicMs(), value: CHECKS.usage(state) };
    return this.#usage.value;
  };

  #cached<T>(cached: Cached<T> | undefined, ageMsMax: number): T | undefined {
    const isLarge = this.#ports.view((tx) => tx.count('task')) > UNCACHED_TASKS_MAX;
    return isLarge && this.#isRecent(cached, ageMsMax) ? cached?.value : undefined;
  }

  #isRecent(cached: Cached<unknown> | undefined, ageMsMax: number): boolean {
    return cached !== undefined && this.#ports.clock.monotonicMs() - cached.atMs < ageMsMax;
  }
}
