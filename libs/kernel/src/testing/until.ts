type Check = () => boolean | Promise<boolean>;

const POLL_INTERVAL_MS = 5;
const TIMEOUT_MS = 15_000;

/** Polls until `check` returns true. The timeout error includes the description, or else the source of `check`. */
export async function until(
  ...args:
    | readonly [check: Check, timeoutMs?: number]
    | readonly [what: string, check: Check, timeoutMs?: number]
): Promise<void> {
  const [what, check, timeoutMs = TIMEOUT_MS] =
    typeof args[0] === 'string'
      ? (args as readonly [string, Check, number?])
      : ([args[0].toString(), ...args] as readonly [string, Check, number?]);
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await check())) {
    if (performance.now() > deadlineMs) {
      throw new Error(`timed out after ${String(timeoutMs)} ms waiting for: ${what}`);
    }
    await new Promise((resolve) => {
      setTimeout(resolve, POLL_INTERVAL_MS);
    });
  }
}
