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
