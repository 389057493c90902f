import { ApiError } from '../../api/http.ts';
import { decide, stepped, type Present, type Steps } from './scale-decision.ts';
import type { ScaleChange } from './scale.ts';

/** Steps from the first click until the service has the number that they lead to. */
export interface Scaling extends Steps {
  readonly phase: 'collecting' | 'asking' | 'sending' | 'refused';
  /** Why it was refused. */
  readonly error?: unknown;
}

interface ScaleStepsOptions {
  /** `undefined` for what is gone, or has no replicas to choose. */
  readonly presentOf: (id: string) => Present | undefined;
  /** Resolves when the change is seen to be made. */
  readonly send: (change: ScaleChange) => Promise<void>;
  /** Calls back after a moment; what it answers ends the wait. */
  readonly wait: (done: () => void) => () => void;
}

/**
 * Scales services step by step: clicks that follow each other become one change. A large one waits for somebody to agree.
 * What is said of a service is the same value until it changes, so that a click draws one row.
 */
export class ScaleSteps {
  readonly #options: ScaleStepsOptions;
  readonly #scalings = new Map<string, Scaling>();
  readonly #waits = new Map<string, () => void>();
  readonly #listeners = new Set<() => void>();
  #told: ReadonlySet<string> = new Set();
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

  /** Services that have a question or a refusal to show. */
  get told(): ReadonlySet<string> {
    return this.#told;
  }

  /** The service that was stepped last, until it is scaled. */
  get latest(): string | undefined {
    return this.#latest;
  }

  of(id: string): Scaling | undefined {
    return this.#scalings.get(id);
  }

  /** The number on its way, while there is one. */
  wantedOf(id: string): number | undefined {
    const scaling = this.of(id);
    return scaling?.phase === 'refused' ? undefined : scaling?.wanted;
  }

  step(id: string, by: number): void {
    const now = this.#options.presentOf(id);
    if (now === undefined) {
      return;
    }
    const { replicas } = now;
    const last = this.of(id);
    const from: Scaling =
      last === undefined || last.phase === 'refused'
        ? { before: replicas, wanted: replicas, phase: 'collecting' }
        : last;
    const scaling = { ...from, ...stepped(from, by) };
    this.#latest = id;
    if (scaling.phase === 'asking' && scaling.wanted === scaling.before) {
      this.drop(id);
      return;
    }
    this.#set(id, scaling);
    if (scaling.phase === 'collecting') {
      this.#collect(id);
    }
  }

  /** Makes the change that was asked about. */
  agree(id: string): void {
    this.#proceed(id, true);
  }

  /** Forgets the steps, or what was said of them. */
  drop(id: string): void {
    this.#waits.get(id)?.();
    this.#waits.delete(id);
    this.#set(id, undefined);
  }

  #collect(id: string): void {
    this.#waits.get(id)?.();
    this.#waits.set(
      id,
      this.#options.wait(() => {
        this.#waits.delete(id);
        this.#proceed(id, false);
      }),
    );
  }

  #proceed(id: string, isAgreed: boolean): void {
    const scaling = this.of(id);
    if (scaling === undefined) {
      return;
    }
    const { before, wanted } = scaling;
    const decision = decide(scaling, this.#options.presentOf(id), isAgreed);
    switch (decision.act) {
      case 'nothing':
        this.#set(id, undefined);
        break;
      case 'ask':
        this.#set(id, { before, wanted, phase: 'asking' });
        break;
      case 'refuse':
        this.#refuse(id, new ApiError({ title: 'Conflict', status: 409, code: 'version_conflict' }));
        break;
      case 'send': {
        const { name, version } = decision;
        this.#set(id, { before, wanted, phase: 'sending' });
        void this.#send({ id, name, before, after: wanted, version });
      }
    }
  }

  async #send(change: ScaleChange): Promise<void> {
    const { id, after } = change;
    try {
      await this.#options.send(change);
    } catch (error: unknown) {
      this.#refuse(id, error);
      return;
    }
    const wanted = this.of(id)?.wanted ?? after;
    if (wanted === after) {
      this.#set(id, undefined);
    } else {
      // Steps that were taken meanwhile are the next change.
      this.#set(id, { before: after, wanted, phase: 'collecting' });
      this.#collect(id);
    }
  }

  #refuse(id: string, error: unknown): void {
    const { before, wanted } = this.of(id) ?? { before: 0, wanted: 0 };
    this.#set(id, { before, wanted, phase: 'refused', error });
  }

  #set(id: string, scaling: Scaling | undefined): void {
    if (scaling === undefined) {
      this.#scalings.delete(id);
      this.#latest = this.#latest === id ? undefined : this.#latest;
    } else {
      this.#scalings.set(id, scaling);
    }
    const isTold = scaling?.phase === 'asking' || scaling?.phase === 'refused';
    if (isTold !== this.#told.has(id)) {
      const others = [...this.#told].filter((other) => other !== id);
      this.#told = new Set(isTold ? [...others, id] : others);
    }
    this.#listeners.forEach((listener) => {
      listener();
    });
  }
}
