import { Inject, Injectable } from '@nestjs/common';

import { SwarmError, backoffMs, formatPrefix, parseIp, prefixOf, type Clock } from '@skep/kernel';

import { CLOCK } from '../core/tokens.ts';

/** Attempts that cost nothing, and the longest wait after more; the wait begins at a second and doubles. */
interface Limit {
  readonly free: number;
  readonly waitMsMax: number;
}

/** On one account from one address. */
const PAIR: Limit = { free: 5, waitMsMax: 15 * 60_000 };
/** The same once the account is under attack from many addresses. Somebody's first attempt from theirs is always free. */
const PAIR_UNDER_ATTACK: Limit = { free: 1, waitMsMax: 15 * 60_000 };
const ATTACK_FAILURES = 50;
/** On all accounts from one address, which a whole office may share. */
const ADDRESS: Limit = { free: 30, waitMsMax: 60_000 };
const FORGET_MS = 30 * 60_000;
/** Keys remembered at most; the oldest is forgotten first. */
const KEYS_MAX = 30_000;

interface Failures {
  count: number;
  lastMs: number;
}

/** Who tries what from where. */
export interface Attempt {
  /** What is guessed at: an account, or the set-up link. */
  readonly subject: string;
  readonly address: string;
}

/**
 * Slows down guessing of passwords and set-up links. What counts is subject and address together, so that nobody can
 * lock somebody else out from elsewhere. Kept by the leader, which does all sign-ins.
 */
@Injectable()
export class SignInThrottle {
  readonly #failures = new Map<string, Failures>();

  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  /**
   * Begins an attempt, which counts as failed until it is said to have succeeded: many at once are no way around.
   * @throws SwarmError `resource_exhausted` with `details.retryAfterSeconds` while the next one must wait.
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
    this.#forgetOldest();
  }

  /** The attempt was right: what was tried from this address is forgiven. Failures on other accounts stay counted. */
  succeeded(attempt: Attempt): void {
    this.#failures.delete(keysOf(attempt).pair);
    this.withdrawn(attempt);
  }

  /** The attempt was not judged at all. */
  withdrawn(attempt: Attempt): void {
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

  #forgetOldest(): void {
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

/** One client can have any address of its IPv6 network: the first 64 bits stand for it. */
export function networkOf(address: string): string {
  const ip = parseIp(address.split('%')[0] ?? '');
  return ip?.family === 6 ? formatPrefix(prefixOf(ip, 64)) : address;
}
