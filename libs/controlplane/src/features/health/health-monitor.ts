import {
  CHECKS,
  evaluate,
  type Check,
  type CheckResult,
  type HealthReport,
  type Observations,
} from '@skep/health';
import type { Clock } from '@skep/kernel';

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

export interface HealthPorts extends Pick<ChangesState, 'view'> {
  readonly clock: Clock;
  readonly observe: () => Observations;
}

interface Cached<T> {
  readonly value: T;
  readonly atMs: number;
}

/** Runs the checks on a manager. Findings are derived from the state, and are never stored. */
export class HealthMonitor implements Controller {
  readonly #ports: HealthPorts;
  readonly #summaries = new SummaryCache();
  #report: Cached<HealthReport> | undefined;
  #inputs = '';
  #usage: Cached<CheckResult> | undefined;

  constructor(ports: HealthPorts) {
    this.#ports = ports;
  }

  reconcile(): number {
    this.report();
    return INTERVAL_MS;
  }

  report(): HealthReport {
    const observed = this.#ports.observe();
    const inputs = JSON.stringify({
      ...observed,
      usage: undefined,
      rev: this.#ports.view((tx) => tx.logIndex),
    });
    this.#report = this.#refresh(
      this.#report,
      inputs === this.#inputs ? INTERVAL_MS : CHANGE_DELAY_MS,
      () => {
        this.#inputs = inputs;
        return this.#evaluate(observed);
      },
    );
    return this.#report.value;
  }

  #evaluate(observed: Observations): HealthReport {
    const { view, clock } = this.#ports;
    const nowMs = clock.nowMs();
    // After a gap, a finding may have ended and returned.
    const previous = this.#isRecent(this.#report, 12 * INTERVAL_MS) ? this.#report?.value : undefined;
    return view((tx) => {
      const nodes = tx.list('node');
      const state = {
        ...observed,
        tx,
        nowMs,
        nodes,
        nodeOf: (id: string) => tx.get('node', id),
        services: this.#summaries.services(tx, nodes, nowMs),
        expiryOf: certificateExpiryMs,
      };
      return evaluate({ ...CHECKS, usage: this.#checkUsage }, state, previous);
    });
  }

  readonly #checkUsage: Check = (state) => {
    this.#usage = this.#refresh(this.#usage, USAGE_INTERVAL_MS, () => CHECKS.usage(state));
    return this.#usage.value;
  };

  #refresh<T>(cached: Cached<T> | undefined, ageMsMax: number, compute: () => T): Cached<T> {
    const isLarge = this.#ports.view((tx) => tx.count('task')) > UNCACHED_TASKS_MAX;
    return isLarge && cached !== undefined && this.#isRecent(cached, ageMsMax)
      ? cached
      : { atMs: this.#ports.clock.monotonicMs(), value: compute() };
  }

  #isRecent(cached: Cached<unknown> | undefined, ageMsMax: number): boolean {
    return cached !== undefined && this.#ports.clock.monotonicMs() - cached.atMs < ageMsMax;
  }
}
