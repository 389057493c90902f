import type { Clock, Timers } from '@skep/kernel';

/** The minimum interval between flushes under load. */
const FLUSH_INTERVAL_MS = 8;
/** A flush yields to the event loop after this time, and then continues with the remaining sessions. */
const FLUSH_SLICE_MS = 10;
/** The minimum interval between flushes of deferrable changes under load. */
export const DEFERRED_INTERVAL_MS = 250;
/** The number of such flushes that can follow each other without that interval, after a pause. */
export const DEFERRED_BURST = 3;

interface Ports<S> {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  /** Flushes sessions in order. The iteration ends when the time slice is over. */
  readonly flush: (sessions: Iterable<S>) => void;
  /** Called when the sessions that were urgent at the start of a round are flushed. Under load, others are urgent by then. */
  readonly roundEnded: () => void;
}

/**
 * Decides when sessions get their pending changes. Each message costs its node a wake-up and a kernel update, so
 * deferrable changes are rate-limited by a token bucket. An urgent change takes the deferred ones of its session along.
 */
export class FlushScheduler<S> {
  readonly #ports: Ports<S>;
  /** Oldest first. */
  readonly #urgent = new Set<S>();
  readonly #deferred = new Set<S>();
  #cancelFlush: (() => void) | undefined;
  #cancelRelease: (() => void) | undefined;
  #leftInRound = 0;
  #lastFlushMs = 0;
  #releaseAtMs = 0;
  /** When the token bucket is full again. */
  #refilledAtMs = -Infinity;

  constructor(ports: Ports<S>) {
    this.#ports = ports;
  }

  schedule(session: S): void {
    this.#urgent.add(session);
    if (this.#cancelFlush === undefined) {
      const idleMs = this.#ports.clock.monotonicMs() - this.#lastFlushMs;
      this.#flushAfter(Math.max(0, FLUSH_INTERVAL_MS - idleMs));
    }
  }

  defer(session: S): void {
    this.#deferred.add(session);
    if (this.#cancelRelease === undefined) {
      const nowMs = this.#ports.clock.monotonicMs();
      this.#refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + DEFERRED_INTERVAL_MS;
      this.#releaseAtMs = Math.max(nowMs, this.#refilledAtMs - DEFERRED_BURST * DEFERRED_INTERVAL_MS);
      this.#cancelRelease = this.#ports.timers.after(this.#releaseAtMs - nowMs, () => this.#release());
    }
  }

  remove(session: S): void {
    this.#urgent.delete(session);
    this.#deferred.delete(session);
  }

  stop(): void {
    this.#cancelFlush?.();
    this.#cancelRelease?.();
    this.#cancelFlush = undefined;
    this.#cancelRelease = undefined;
    this.#urgent.clear();
    this.#deferred.clear();
  }

  #release(): void {
    this.#cancelRelease?.();
    this.#cancelRelease = undefined;
    this.#deferred.forEach((session) => this.schedule(session));
    this.#deferred.clear();
  }

  #flushAfter(delayMs: number): void {
    this.#cancelFlush = this.#ports.timers.after(delayMs, () => {
      this.#lastFlushMs = this.#ports.clock.monotonicMs();
      if (this.#releaseAtMs <= this.#lastFlushMs) {
        this.#release();
      }
      this.#leftInRound ||= this.#urgent.size;
      this.#ports.flush(this.#takeUntil(this.#lastFlushMs + FLUSH_SLICE_MS));
      if (this.#leftInRound <= 0 || this.#urgent.size === 0) {
        this.#leftInRound = 0;
        this.#ports.roundEnded();
      }
      if (this.#urgent.size > 0) {
        this.#flushAfter(0);
      } else {
        this.#cancelFlush = undefined;
      }
    });
  }

  *#takeUntil(deadlineMs: number): Generator<S, void> {
    for (const session of this.#urgent) {
      this.remove(session);
      this.#leftInRound -= 1;
      yield session;
      if (this.#ports.clock.monotonicMs() >= deadlineMs) {
        return;
      }
    }
  }
}
