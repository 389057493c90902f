import { Inject, Injectable } from '@nestjs/common';

import { SwarmError, backoffMs, networkOf, type Clock } from '@skep/kernel';

import { CLOCK } from '../core/tokens.ts';

/** The number of attempts without delay, and the maximum delay. The backoff starts at one second and doubles. */
interface Limit {
  readonly free: number;
  readonly waitMsMax: number;
}

/** Per account and address. */
const PAIR: Limit = { free: 5, waitMsMax: 15 * 60_000 };
/** Replaces `PAIR` while many addresses attack the account. The first attempt from an address is never delayed. */
const PAIR_UNDER_ATTACK: Limit = { free: 1, waitMsMax: 15 * 60_000 };
const ATTACK_FAILURES = 50;
/** Per address, across all accounts. An entire office may share one address. */
const ADDRESS: Limit = { free: 30, waitMsMax: 60_000 };
const FORGET_MS = 30 * 60_000;
/** Maximum number of tracked keys. The oldest is evicted first. */
const KEYS_MAX = 30_000;

interface Failures {
  count: number;
  lastMs: number;
}

export interface Attempt {
  /** An account or the setup link. */
  readonly subject: string;
  readonly address: string;
}

/**
 * Throttles brute-force attacks on passwords and setup links. Failures count per subject and address, so that an
 * attacker cannot lock a user out from another address. It runs on the leader, which handles all sign-ins.
 */
@Injectable()
export class SignInThrottle {
  readonly #failures = new Map<string, Failures>();

  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  /**
   * Runs `verify` as one attempt. The attempt does not count if `verify` throws.
   * @throws SwarmError as {@link begin} does.
   */
  async run<T>(attempt: Attempt, verify: () => Promise<T>, isSuccess: (result: T) => boolean): Promise<T> {
    this.begin(attempt);
    try {
      const result = await verify();
      if (isSuccess(result)) {
        this.succeeded(attempt);
      }
      return result;
    } catch (error: unknown) {
      this.cancel(attempt);
      throw error;
    }
  }

  /**
   * Begins an attempt. It counts as failed until it succeeds, so concurrent attempts cannot bypass the limit.
   * @throws SwarmError `resource_exhausted` with `details.retryAfterSeconds` during the backoff.
   */
  begin(attempt: Attempt): void {
    const { pair, subject, address } = keysOf(attempt);
    const isAttacked = this.#read(subject).count >= ATTACK_FAILURES;
    const waitMs = Math.max(
      this.#waitMs(pair, isAttacked ? PAIR_UNDER_ATTACK : PAIR),
      this.#waitMs(address, ADDRESS),
    );
    if (waitMs > 0) {
      const retryAfterSeconds = Math.ceil(waitMs / 1000);
      throw new SwarmError(
        'resource_exhausted',
        `too many failed sign-ins; try again in ${String(retryAfterSeconds)} s`,
        { details: { retryAfterSeconds } },
      );
    }
    for (const key of [pair, subject, address]) {
      this.#add(key, 1);
    }
    this.#evictOldest();
  }

  /** Resets the failures of this subject and address. Failures on other accounts still count. */
  succeeded(attempt: Attempt): void {
    this.#failures.delete(keysOf(attempt).pair);
    this.cancel(attempt);
  }

  /** Stops counting an attempt that was never verified. */
  cancel(attempt: Attempt): void {
    for (const key of Object.values(keysOf(attempt))) {
      if (this.#failures.has(key)) {
        this.#add(key, -1);
      }
    }
  }

  #add(key: string, by: number): void {
    const { count } = this.#read(key);
    this.#failures.delete(key);
    if (count + by > 0) {
      this.#failures.set(key, { count: count + by, lastMs: this.clock.monotonicMs() });
    }
  }

  #read(key: string): Failures {
    const nowMs = this.clock.monotonicMs();
    const failures = this.#failures.get(key);
    return failures === undefined || nowMs - failures.lastMs > FORGET_MS
      ? { count: 0, lastMs: nowMs }
      : failures;
  }

  #waitMs(key: string, { free, waitMsMax }: Limit): number {
    const { count, lastMs } = this.#read(key);
    const over = count - free;
    return over < 0
      ? 0
      : backoffMs(over, { baseMs: 1000, maxMs: waitMsMax }) - (this.clock.monotonicMs() - lastMs);
  }

  #evictOldest(): void {
    for (const oldest of this.#failures.keys()) {
      if (this.#failures.size <= KEYS_MAX) {
        break;
      }
      this.#failures.delete(oldest);
    }
  }
}

function keysOf({ subject, address }: Attempt): Record<'pair' | 'subject' | 'address', string> {
  const network = networkOf(address);
  return { pair: `pair ${network} ${subject}`, subject: `subject ${subject}`, address: `address ${network}` };
}
