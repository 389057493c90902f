import { ApiError } from '../../../api/http.ts';
import type { ScaleChange } from './scale-change.ts';
import { decide, applyStep, type ScaleState, type Steps } from './scale-decision.ts';

/** A scale operation, from the first click until the service has the target count. */
export interface Scaling extends Steps {
  readonly phase: 'collecting' | 'confirming' | 'sending' | 'failed';
  /** Set in the `failed` phase. */
  readonly error?: unknown;
}

interface ScaleStepsOptions {
  /** Returns undefined if the service was removed or is not replicated. */
  readonly stateOf: (id: string) => ScaleState | undefined;
  /** Resolves when the change is visible in the live store. */
  readonly send: (change: ScaleChange) => Promise<void>;
  /** Starts the debounce timer and returns a function that cancels it. */
  readonly wait: (done: () => void) => () => void;
}

/**
 * Store for stepwise scaling. It debounces clicks into one change and holds a large change for confirmation.
 * Each service's state keeps its identity until it changes, so a click re-renders one row.
 */
export class ScaleSteps {
  readonly #options: ScaleStepsOptions;
  readonly #scalings = new Map<string, Scaling>();
  readonly #cancelTimers = new Map<string, () => void>();
  readonly #listeners = new Set<() => void>();
  #notices: ReadonlySet<string> = new Set();
  #latest: string | undefined;

  constructor(options: ScaleStepsOptions) {
    this.#options = options;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  };

  /** Ids of the services that have a confirmation or an error to show. */
  get notices(): ReadonlySet<string> {
    return this.#notices;
  }

  /** Id of the service that was stepped last, until its change is applied. */
  get latest(): string | undefined {
    return this.#latest;
  }

  of(id: string): Scaling | undefined {
    return this.#scalings.get(id);
  }

  /** Returns the pending replica count, if any. */
  targetOf(id: string): number | undefined {
    const scaling = this.of(id);
    return scaling?.phase === 'failed' ? undefined : scaling?.target;
  }

  step(id: string, by: number): void {
    const current = this.#options.stateOf(id);
    if (current === undefined) {
      return;
    }
    const { replicas } = current;
    const last = this.of(id);
    const from: Scaling =
      last === undefined || last.phase === 'failed'
        ? { before: replicas, target: replicas, phase: 'collecting' }
        : last;
    const scaling = { ...from, ...applyStep(from, by) };
    this.#latest = id;
    if (scaling.phase === 'confirming' && scaling.target === scaling.before) {
      this.drop(id);
      return;
    }
    this.#set(id, scaling);
    if (scaling.phase === 'collecting') {
      this.#debounce(id);
    }
  }

  /** Sends the change that awaits confirmation. */
  confirm(id: string): void {
    this.#proceed(id, true);
  }

  /** Discards the pending steps or the error. */
  drop(id: string): void {
    this.#cancelTimers.get(id)?.();
    this.#cancelTimers.delete(id);
    this.#set(id, undefined);
  }

  #debounce(id: string): void {
    this.#cancelTimers.get(id)?.();
    this.#cancelTimers.set(
      id,
      this.#options.wait(() => {
        this.#cancelTimers.delete(id);
        this.#proceed(id, false);
      }),
    );
  }

  #proceed(id: string, isConfirmed: boolean): void {
    const scaling = this.of(id);
    if (scaling === undefined) {
      return;
    }
    const { before, target } = scaling;
    const decision = decide(scaling, this.#options.stateOf(id), isConfirmed);
    switch (decision.act) {
      case 'nothing':
        this.#set(id, undefined);
        break;
      case 'confirm':
        this.#set(id, { before, target, phase: 'confirming' });
        break;
      case 'reject':
        this.#fail(id, new ApiError({ title: 'Conflict', status: 409, code: 'version_conflict' }));
        break;
      case 'send': {
        const { name, version } = decision;
        this.#set(id, { before, target, phase: 'sending' });
        void this.#send({ id, name, before, after: target, version });
      }
    }
  }

  async #send(change: ScaleChange): Promise<void> {
    const { id, after } = change;
    try {
      await this.#options.send(change);
    } catch (error: unknown) {
      this.#fail(id, error);
      return;
    }
    const target = this.of(id)?.target ?? after;
    if (target === after) {
      this.#set(id, undefined);
    } else {
      // Steps made during the request become the next change.
      this.#set(id, { before: after, target, phase: 'collecting' });
      this.#debounce(id);
    }
  }

  #fail(id: string, error: unknown): void {
    const { before, target } = this.of(id) ?? { before: 0, target: 0 };
    this.#set(id, { before, target, phase: 'failed', error });
  }

  #set(id: string, scaling: Scaling | undefined): void {
    if (scaling === undefined) {
      this.#scalings.delete(id);
      this.#latest = this.#latest === id ? undefined : this.#latest;
    } else {
      this.#scalings.set(id, scaling);
    }
    const hasNotice = scaling?.phase === 'confirming' || scaling?.phase === 'failed';
    if (hasNotice !== this.#notices.has(id)) {
      const others = [...this.#notices].filter((other) => other !== id);
      this.#notices = new Set(hasNotice ? [...others, id] : others);
    }
    this.#listeners.forEach((listener) => {
      listener();
    });
  }
}
