/** The two sizes of a test parameter, such as a duration, a byte count or a number of rounds. */
export interface TestSizes<T> {
  /** Used by `npm test` and `npm run test:full`: the smallest size that still detects the fault. */
  readonly gate: T;
  /** Used by `npm run soak`. */
  readonly soak: T;
}

/** Returns the size for this run. `npm run soak` sets `SKEP_SOAK=1`. */
export function testSize<T>({ gate, soak }: TestSizes<T>): T {
  return process.env['SKEP_SOAK'] === '1' ? soak : gate;
}

/** Whether `npm test` runs the test. A file of that tier can leave repetitions, such as older releases, to the full tier. */
export function isFirstTier(): boolean {
  return process.env['SKEP_TEST_TIER'] === 'test';
}
