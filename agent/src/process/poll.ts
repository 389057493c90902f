import { sleep } from '@skep/io/timers';

/** Checks a condition at once and then at an interval. Returns false if it is still not met after the timeout. */
export async function pollUntil(
  isMet: () => boolean | Promise<boolean>,
  { timeoutMs, intervalMs }: { readonly timeoutMs: number; readonly intervalMs: number },
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isMet())) {
    if (performance.now() >= deadlineMs) {
      return false;
    }
    await sleep(intervalMs);
  }
  return true;
}
