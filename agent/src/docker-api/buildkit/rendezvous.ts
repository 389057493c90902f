import { SwarmError } from '@skep/kernel';

/** A client's calls arrive in any order, so one can refer to a build or session that is not registered yet. */
const DEFAULT_TIMEOUT_MS = 5_000;

/** Map whose lookups wait for an entry that another call is about to add. */
export class Rendezvous<T> {
  readonly #description: string;
  readonly #timeoutMs: number;
  readonly #entries = new Map<string, T>();
  readonly #waiters = new Map<string, Set<(value: T) => void>>();

  /** `description` names the entries in the timeout error, such as "the session". */
  constructor(description: string, timeoutMs: number = DEFAULT_TIMEOUT_MS) {
    this.#description = description;
    this.#timeoutMs = timeoutMs;
  }

  put(name: string, value: T): void {
    this.#entries.set(name, value);
    for (const onValue of this.#waiters.get(name) ?? []) {
      onValue(value);
    }
  }

  /** Returns the entry without waiting for it. */
  peek(name: string): T | undefined {
    return this.#entries.get(name);
  }

  /** Removes the entry, unless another value has replaced it. */
  remove(name: string, value: T): void {
    if (this.#entries.get(name) === value) {
      this.#entries.delete(name);
    }
  }

  /** @throws SwarmError `not_found` on timeout, or the signal's reason. */
  async find(name: string, signal: AbortSignal): Promise<T> {
    const existing = this.#entries.get(name);
    if (existing !== undefined) {
      return existing;
    }
    signal.throwIfAborted();
    return new Promise<T>((resolve, reject) => {
      const waiters = this.#waiters.get(name) ?? new Set();
      const settle = (finish: () => void): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', onAbort);
        waiters.delete(onValue);
        if (waiters.size === 0) {
          this.#waiters.delete(name);
        }
        finish();
      };
      const onValue = (value: T): void => {
        settle(() => resolve(value));
      };
      const onAbort = (): void => {
        settle(() => reject(signal.reason as Error));
      };
      const timer = setTimeout(() => {
        settle(() =>
          reject(new SwarmError('not_found', `timed out waiting for ${this.#description} ${name}`)),
        );
      }, this.#timeoutMs);
      signal.addEventListener('abort', onAbort, { once: true });
      this.#waiters.set(name, waiters.add(onValue));
    });
  }
}
