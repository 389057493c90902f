import type { Controller } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';

const JUMP_MIN_MS = 60_000;
const JUMP_TRUSTED_MS = 86_400_000;
const ROWS_MAX = 5000;

interface PrunerPorts {
  readonly clock: Clock;
  readonly intervalMs: number;
  /** Returns the time before which rows have expired, or undefined if all are kept. */
  readonly expiredBeforeMs: (nowMs: number) => number | undefined;
  readonly isAvailable: () => boolean;
  readonly removeBefore: (atMs: number, limit: number) => Promise<number>;
}

/** Deletes expired rows from this manager's database. */
export class RetentionPruner implements Controller {
  readonly retryMs: number;
  readonly #ports: PrunerPorts;
  /** The offset of the wall clock from the monotonic clock. */
  #offsetMs: number;
  #jumpedAtMs: number | undefined;

  constructor(ports: PrunerPorts) {
    this.#ports = ports;
    this.retryMs = ports.intervalMs;
    this.#offsetMs = ports.clock.nowMs() - ports.clock.monotonicMs();
  }

  async reconcile(): Promise<number> {
    const { intervalMs, expiredBeforeMs, isAvailable, removeBefore } = this.#ports;
    const beforeMs = expiredBeforeMs(this.#trustedNowMs());
    const removed = beforeMs === undefined || !isAvailable() ? 0 : await removeBefore(beforeMs, ROWS_MAX);
    return removed === ROWS_MAX ? 0 : intervalMs;
  }

  /** A clock that jumps ahead must not delete entries early, so the new time counts only after a day. */
  #trustedNowMs(): number {
    const [nowMs, monotonicMs] = [this.#ports.clock.nowMs(), this.#ports.clock.monotonicMs()];
    const isAhead = nowMs - monotonicMs > this.#offsetMs + JUMP_MIN_MS;
    this.#jumpedAtMs = isAhead ? (this.#jumpedAtMs ?? monotonicMs) : undefined;
    if (this.#jumpedAtMs !== undefined && monotonicMs - this.#jumpedAtMs >= JUMP_TRUSTED_MS) {
      this.#offsetMs = nowMs - monotonicMs;
    }
    return Math.floor(Math.min(nowMs, this.#offsetMs + monotonicMs));
  }
}
