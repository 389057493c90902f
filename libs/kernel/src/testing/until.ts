type Check = () => boolean | Promise<boolean>;

const LOOK_MS = 5;
const TIMEOUT_MS = 15_000;

/** Polls until `check` returns true. The timeout error includes the description, or else the source of `check`. */
export async function until(
  ...wanted:
    | readonly [check: Check, timeoutMs?: number]
    | readonly [what: string, check: Check, timeoutMs?: number]
): Promise<void> {
  const [what, check, timeoutMs = TIMEOUT_MS] =
    typeof wanted[0] === 'string'
      ? (wanted as readonly [string, Check, number?])
      : ([wanted[0].toString(), ...wanted] as readonly [string, Check, number?]);
  const endMs = performance.now() + timeoutMs;
  while (!(await check())) {
    if (performance.now() > endMs) {
      throw new Error(`waited ${String(timeoutMs)} ms in vain for: ${what}`);
    }
    await new Promise((resolve) => {
      setTimeout(resolve, LOOK_MS);
    });
  }
}
