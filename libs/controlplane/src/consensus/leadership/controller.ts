import { SwarmError, errorMessage, isSwarmError, type Clock, type Timers } from '@skep/kernel';
import type { ControllerFailure } from '@skep/model';

import type { LeaderDuty } from './leadership.ts';

export interface LoopLog {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
}

/**
 * A background job of the control plane. A pass reads the state, calls a pure function to decide, and acts through
 * ports, so the simulator can run it. An instance lives for one term: what must survive a failover belongs in the
 * store.
 */
export interface Controller {
  /** Runs one pass. Returns the delay until the next one, or undefined to wait for {@link Term.wake}. */
  reconcile(): number | undefined | Promise<number | undefined>;
  /** The delay after a pass that threw. Passes that keep throwing become a finding. */
  readonly retryMs?: number;
  /** Releases subscriptions when the term ends. A pass may still be running. */
  stop?(): void;
}

/** The period between the start and the stop of a duty. */
export interface Term {
  /** Aborts with `unavailable` when the term ends. */
  readonly signal: AbortSignal;
  /** Requests a pass within `delayMs`. Does nothing after the term has ended. */
  readonly wake: (delayMs?: number) => void;
}

export interface ControllerPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: LoopLog;
}

const RETRY_MS = 1_000;
/** Errors that are normal during a failover. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'deadline_exceeded']);

/** Runs a {@link Controller} as a duty: a new instance per term, a first pass at once, and one pass at a time. */
export class ControllerLoop<C extends Controller> implements LeaderDuty {
  readonly #ports: ControllerPorts;
  readonly #create: (term: Term) => C;
  #running: RunningTerm<C> | undefined;

  constructor(ports: ControllerPorts, create: (term: Term) => C) {
    this.#ports = ports;
    this.#create = create;
  }

  /** The controller of the current term, if the duty is running. */
  get current(): C | undefined {
    return this.#running?.controller;
  }

  get failure(): ControllerFailure | undefined {
    return this.#running?.failure;
  }

  start(): void {
    this.#running ??= new RunningTerm(this.#ports, this.#create);
  }

  stop(): void {
    const running = this.#running;
    this.#running = undefined;
    running?.end();
  }
}

class RunningTerm<C extends Controller> implements Term {
  readonly controller: C;
  failure: ControllerFailure | undefined;
  readonly #ports: ControllerPorts;
  readonly #abort = new AbortController();
  readonly signal = this.#abort.signal;
  #timer: { readonly atMs: number; readonly cancel: () => void } | undefined;
  #isPassRunning = false;
  #isPassDue = false;

  constructor(ports: ControllerPorts, create: (term: Term) => C) {
    this.#ports = ports;
    this.controller = create(this);
    this.wake();
  }

  readonly wake = (delayMs = 0): void => {
    const atMs = this.#ports.clock.monotonicMs() + delayMs;
    if (this.signal.aborted || (this.#timer !== undefined && this.#timer.atMs <= atMs)) {
      return;
    }
    this.#timer?.cancel();
    const cancel = this.#ports.timers.after(delayMs, () => {
      this.#timer = undefined;
      this.#isPassDue = true;
      void this.#runPasses();
    });
    this.#timer = { atMs, cancel };
  };

  end(): void {
    this.#timer?.cancel();
    this.#abort.abort(new SwarmError('unavailable', 'the leader changed; try again'));
    this.controller.stop?.();
  }

  async #runPasses(): Promise<void> {
    if (this.#isPassRunning) {
      return;
    }
    this.#isPassRunning = true;
    while (this.#isPassDue && !this.signal.aborted) {
      this.#isPassDue = false;
      const delayMs = await this.#pass();
      if (delayMs !== undefined) {
        this.wake(delayMs);
      }
    }
    this.#isPassRunning = false;
  }

  async #pass(): Promise<number | undefined> {
    try {
      const delayMs = await this.controller.reconcile();
      this.failure = undefined;
      return delayMs;
    } catch (error) {
      const reason = errorMessage(error);
      const isTransient = this.signal.aborted || (isSwarmError(error) && TRANSIENT_CODES.has(error.code));
      const { name } = this.controller.constructor;
      // An outage causes one warning.
      const level = isTransient || reason === this.failure?.error ? 'debug' : 'warn';
      this.#ports.log[level]({ controller: name, reason }, 'controller pass failed; retrying');
      this.failure = { name, error: reason, sinceMs: this.failure?.sinceMs ?? this.#ports.clock.nowMs() };
      return this.controller.retryMs ?? RETRY_MS;
    }
  }
}
