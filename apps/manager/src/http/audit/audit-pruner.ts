import type { Controller } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';
import { expiredBeforeMsOf } from '@skep/model';
import type { ReadTx } from '@skep/store';

const INTERVAL_MS = 60_000;
const JUMP_TRUSTED_MS = 86_400_000;
const ROWS_MAX = 5000;

interface PrunerPorts {
  readonly clock: Clock;
  readonly view: <T>(fn: (tx: ReadTx) => T) => T;
  readonly isAvailable: () => boolean;
  readonly removeBefore: (atMs: number, limit: number) => Promise<number>;
}

/** Deletes expired audit entries from this manager's database. */
export class AuditPruner implements Controller {
  readonly retryMs = INTERVAL_MS;
  readonly #ports: PrunerPorts;
  /** The offset of the wall clock from the monotonic clock. */
  #offsetMs: number;
  #jumpedAtMs: number | undefined;

  constructor(ports: PrunerPorts) {
    this.#ports = ports;
    this.#offsetMs = ports.clock.nowMs() - ports.clock.monotonicMs();
  }

  async reconcile(): Promise<number> {
    const { view, isAvailable, removeBefore } = this.#ports;
    const retentionDays = view((tx) => tx.cluster()?.audit?.retentionDays);
    const beforeMs = expiredBeforeMsOf({ retentionDays }, this.#trustedNowMs());
    const removed = beforeMs === undefined || !isAvailable() ? 0 : await removeBefore(beforeMs, ROWS_MAX);
    return removed === ROWS_MAX ? 0 : INTERVAL_MS;
  }

  /** A clock that jumps ahead must not delete entries early, so the new time counts only after a day. */
  #trustedNowMs(): number {
    const [nowMs, monotonicMs] = [this.#ports.clock.nowMs(), this.#ports.clock.monotonicMs()];
    const isAhead = nowMs - monotonicMs > this.#offsetMs + INTERVAL_MS;
    this.#jumpedAtMs = isAhead ? (this.#jumpedAtMs ?? monotonicMs) : undefined;
    if (this.#jumpedAtMs !== undefined && monotonicMs - this.#jumpedAtMs >= JUMP_TRUSTED_MS) {
      this.#offsetMs = nowMs - monotonicMs;
    }
    return Math.floor(Math.min(nowMs, this.#offsetMs + monotonicMs));
  }
}
