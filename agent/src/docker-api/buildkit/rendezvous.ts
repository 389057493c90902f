import { SwarmError } from '@skep/kernel';

/** A client's calls arrive in any order, so one can refer to a build or session that is not registered yet. */
const PATIENCE_MS = 5_000;

/** Map whose lookups wait for an entry that another call is about to add. */
export class Rendezvous<T> {
  readonly #what: string;
  readonly #patienceMs: number;
  readonly #here = new Map<string, T>();
  readonly #waiting = new Map<string, Set<(thing: T) => void>>();

  /** `description` names the entries in the timeout error, such as "the session". */
  constructor(what: string, patienceMs: number = PATIENCE_MS) {
    this.#what = what;
    this.#patienceMs = patienceMs;
  }

  put(name: string, thing: T): void {
    this.#here.set(name, thing);
    for (const take of this.#waiting.get(name) ?? []) {
      take(thing);
    }
  }

  /** Returns the entry without waiting for it. */
  peek(name: string): T | undefined {
    return this.#here.get(name);
  }

  /** Removes the entry, unless another value has replaced it. */
  remove(name: string, thing: T): void {
    if (this.#here.get(name) === thing) {
      this.#here.delete(name);
    }
  }

  /** @throws SwarmError `not_found` on timeout, or the signal's reason. */
  async find(name: string, signal: AbortSignal): Promise<T> {
    const here = this.#here.get(name);
    if (here !== undefined) {
      return here;
    }
    signal.throwIfAborted();
    return new Promise<T>((resolve, reject) => {
      const waiting = this.#waiting.get(name) ?? new Set();
      const settle = (finish: () => void): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', giveUp);
        waiting.delete(take);
        if (waiting.size === 0) {
          this.#waiting.delete(name);
        }
        finish();
      };
      const take = (thing: T): void => {
        settle(() => resolve(thing));
      };
      const giveUp = (): void => {
        settle(() => reject(signal.reason as Error));
      };
      const timer = setTimeout(() => {
        settle(() => reject(new SwarmError('not_found', `timed out waiting for ${this.#what} ${name}`)));
      }, this.#patienceMs);
      signal.addEventListener('abort', giveUp, { once: true });
      this.#waiting.set(name, waiting.add(take));
    });
  }
}
