import { takeSteps, type Steps } from '@skep/kernel';

export type Limiter = <T>(work: () => Promise<T>) => Promise<T>;

/** Returns a semaphore that runs at most `count` functions at a time. The others wait, first in, first out. */
export function limitConcurrency(count: number): Limiter {
  let free = count;
  const waiting: (() => void)[] = [];
  return async (work) => {
    if (free > 0) {
      free -= 1;
    } else {
      await new Promise<void>((resolve) => waiting.push(resolve));
    }
    try {
      return await work();
    } finally {
      // The slot passes directly to the next waiter, so that a new caller cannot overtake it.
      const next = waiting.shift();
      if (next === undefined) {
        free += 1;
      } else {
        next();
      }
    }
  };
}

const ignore = (): void => undefined;

/** Runs functions one at a time, in order. A failure affects only its own caller. */
export class Mutex {
  #tail: Promise<void> = Promise.resolve();

  /** Queues `work` and returns its result. It never starts before this call has returned. */
  run<T>(work: () => T | Promise<T>): Promise<T> {
    const result = this.#tail.then(work);
    this.#tail = result.then(ignore, ignore);
    return result;
  }

  /** Resolves when the work that is queued so far has finished. Never rejects. */
  idle(): Promise<void> {
    return this.#tail;
  }
}

/** A {@link Mutex} per key. Keys without queued work use no memory. */
export class KeyedMutex {
  readonly #mutexes = new Map<string, Mutex>();

  async run<T>(key: string, work: () => T | Promise<T>): Promise<T> {
    const mutex = this.#mutexes.get(key) ?? new Mutex();
    this.#mutexes.set(key, mutex);
    const result = mutex.run(work);
    const tail = mutex.idle();
    try {
      return await result;
    } finally {
      if (mutex.idle() === tail) {
        this.#mutexes.delete(key);
      }
    }
  }
}

/** Runs all steps in slices of `count`, and awaits `pause` before each slice. */
export async function runStepsInSlices<T>(
  steps: Steps<T>,
  count: number,
  pause: () => Promise<unknown>,
): Promise<T> {
  for (;;) {
    await pause();
    const next = takeSteps(steps, count);
    if (next.done === true) {
      return next.value;
    }
  }
}
