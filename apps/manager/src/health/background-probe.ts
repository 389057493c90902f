import { isDeepEqual, type Clock } from '@skep/kernel';

const INTERVAL_MS = 15_000;
const RESULT_AGE_MS_MAX = 60_000;

/** Gives the checks, which cannot wait, the latest result of a request to other nodes. Reading it starts the next one. */
export class BackgroundProbe<T> {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #probe: () => Promise<T>;
  #attempt: { readonly settings: unknown; readonly atMs: number } | undefined;
  #result: { readonly value: T; readonly atMs: number } | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>, probe: () => Promise<T>) {
    this.#clock = clock;
    this.#probe = probe;
  }

  /** Returns undefined if there is no recent result for these settings. Without settings, it sends no request. */
  read(settings: unknown): T | undefined {
    const atMs = this.#clock.monotonicMs();
    if (!isDeepEqual(settings, this.#attempt?.settings)) {
      this.#attempt = undefined;
      this.#result = undefined;
    }
    if (settings !== undefined && atMs - (this.#attempt?.atMs ?? -Infinity) >= INTERVAL_MS) {
      void this.#run({ settings, atMs });
    }
    return this.#result !== undefined && atMs - this.#result.atMs < RESULT_AGE_MS_MAX
      ? this.#result.value
      : undefined;
  }

  async #run(attempt: { readonly settings: unknown; readonly atMs: number }): Promise<void> {
    this.#attempt = attempt;
    // The check reports a missing result as unknown.
    const value = await this.#probe().catch(() => undefined);
    if (this.#attempt === attempt) {
      this.#result = value === undefined ? undefined : { value, atMs: attempt.atMs };
    }
  }
}
