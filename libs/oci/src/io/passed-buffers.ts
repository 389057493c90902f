/** Less than what makes V8 look for memory on its own. */
const STEP_BYTES = 16 * 1024 * 1024;

let passedBytes = 0;

/**
 * For those who take large content in pieces: counts what has passed, and now and then has the buffers given back that it
 * came in. V8 learns that one is free only when it collects its new objects, of which there are few here; meanwhile the
 * buffers pile up until it marks the whole heap because of them, which takes more time than the rest of a pull. Needs
 * `--expose-gc`, and does nothing without.
 */
export function countPassed(bytes: number): void {
  passedBytes += bytes;
  if (passedBytes >= STEP_BYTES) {
    passedBytes = 0;
    globalThis.gc?.({ type: 'minor' });
  }
}
