import { isWithin } from '../copies/copy-names.ts';

/**
 * Blocks container starts on a volume or directory while a snapshot or the final pass of a move reads it.
 * Any number of operations can pass at one time, and any number of callers can block.
 */
export class VolumeGate {
  readonly #passing = new Set<Holder>();
  readonly #blocking = new Set<Holder>();

  /** Runs `work` as soon as none of the volumes is blocked. */
  async pass<T>(names: readonly string[], work: () => Promise<T>): Promise<T> {
    for (let block = find(this.#blocking, names); block !== undefined; block = find(this.#blocking, names)) {
      await block.released;
    }
    const release = hold(this.#passing, names);
    try {
      return await work();
    } finally {
      release();
    }
  }

  /** Runs `work` while nothing else passes or blocks the volume. */
  async alone<T>(name: string, work: () => Promise<T>): Promise<T> {
    const findOther = (): Holder | undefined => find(this.#blocking, [name]) ?? find(this.#passing, [name]);
    for (let other = findOther(); other !== undefined; other = findOther()) {
      await other.released;
    }
    const releases = [hold(this.#blocking, [name]), hold(this.#passing, [name])];
    try {
      return await work();
    } finally {
      releases.forEach((release) => release());
    }
  }

  /** Blocks the volumes, waits for the operations that have already passed, and runs `work`. */
  async block<T>(names: readonly string[], signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const release = hold(this.#blocking, names);
    try {
      for (let pass = find(this.#passing, names); pass !== undefined; pass = find(this.#passing, names)) {
        await unlessAborted(pass.released, signal);
      }
      signal.throwIfAborted();
      return await work();
    } finally {
      release();
    }
  }
}

interface Holder {
  readonly names: readonly string[];
  readonly released: Promise<void>;
}

function find(holders: ReadonlySet<Holder>, names: readonly string[]): Holder | undefined {
  return [...holders].find((holder) =>
    holder.names.some((name) => names.some((other) => isWithin(name, other) || isWithin(other, name))),
  );
}

function hold(holders: Set<Holder>, names: readonly string[]): () => void {
  const { promise: released, resolve }: PromiseWithResolvers<void> = Promise.withResolvers();
  const holder = { names, released };
  holders.add(holder);
  return () => {
    holders.delete(holder);
    resolve();
  };
}

/** Returns the result of `work`, or rejects with the signal's reason as soon as it is aborted. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      reject(signal.reason as Error);
    };
    signal.addEventListener('abort', abort, { once: true });
    if (signal.aborted) {
      abort();
    }
    void work.then(resolve, reject).finally(() => {
      signal.removeEventListener('abort', abort);
    });
  });
}
