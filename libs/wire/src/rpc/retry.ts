import { SwarmError, isSwarmError, type Timers } from '@skep/kernel';

/** How a call finds the leader: it tries the managers in order, and follows the `leaderAddr` of an error first. */
export interface RetryPolicy {
  readonly redirectsMax: number;
  /**
   * Errors that end the call at once; it otherwise fails with the last error. When absent, the call tries each address
   * once and fails with the first error that is not transient.
   */
  readonly isFinal?: (error: SwarmError) => boolean;
  /** Cycles through the managers, with a delay between two of them. */
  readonly repeat?: { readonly attempts: number; readonly delayMs: number };
}

export interface RetryPorts {
  readonly timers: Timers;
  readonly onRetry?: (addr: string, error: unknown) => void;
}

/** Whether another manager may succeed where this one failed. */
export function isTransient(error: unknown): boolean {
  return isSwarmError(error, 'unavailable') || isSwarmError(error, 'not_leader');
}

export function isFinal(policy: RetryPolicy, error: unknown): error is SwarmError {
  return isSwarmError(error) && policy.isFinal?.(error) === true;
}

/** Runs `attempt` against one manager after another, until it succeeds or the policy gives up. */
export async function tryManagers<T>(
  addrs: readonly string[],
  policy: RetryPolicy,
  { timers, onRetry }: RetryPorts,
  attempt: (addr: string) => Promise<T>,
): Promise<T> {
  const { repeat, redirectsMax } = policy;
  const isSinglePass = policy.isFinal === undefined;
  const tried: string[] = [];
  let failure: unknown = new SwarmError('unavailable', 'no manager address is known');
  const mayTry = (addr: string | undefined): addr is string =>
    addr !== undefined &&
    tried.length < (repeat?.attempts ?? Infinity) &&
    !(isSinglePass && tried.includes(addr));

  for (let index = 0; repeat === undefined ? index < addrs.length : mayTry(addrs[0]); index += 1) {
    let addr = addrs[index % addrs.length];
    for (let redirects = 0; redirects <= redirectsMax && mayTry(addr); redirects += 1) {
      tried.push(addr);
      try {
        return await attempt(addr);
      } catch (error) {
        if (isFinal(policy, error)) {
          throw error;
        }
        onRetry?.(addr, error);
        failure = isSinglePass && !isTransient(failure) ? failure : error;
        addr = redirectOf(error, addr);
      }
    }
    if (repeat !== undefined) {
      await new Promise<void>((resolve) => timers.after(repeat.delayMs, resolve));
    }
  }
  throw failure;
}

function redirectOf(error: unknown, addr: string): string | undefined {
  const leaderAddr = isSwarmError(error) ? error.details['leaderAddr'] : undefined;
  return typeof leaderAddr === 'string' && leaderAddr !== addr ? leaderAddr : undefined;
}
