/** A long computation that yields after each unit of work, so that its caller can let other work run in between. */
export type Steps<T> = Generator<unknown, T, undefined>;

/** Runs up to `count` steps, and at least one. */
export function takeSteps<T>(steps: Steps<T>, count: number): IteratorResult<unknown, T> {
  let next = steps.next();
  for (let taken = 1; taken < count && next.done !== true; taken += 1) {
    next = steps.next();
  }
  return next;
}

/** Runs all steps without a pause. */
export function runSteps<T>(steps: Steps<T>): T {
  return takeSteps(steps, Infinity).value as T;
}

/** Maps the items, and ends a step after each `count` of them. */
export function* mapInSteps<T, U>(items: Iterable<T>, count: number, map: (item: T) => U): Steps<U[]> {
  const results: U[] = [];
  for (const item of items) {
    if (results.push(map(item)) % count === 0) {
      yield;
    }
  }
  return results;
}
