import { LOG_LEVELS, type LogLevel } from './log-level.ts';

/** Line counts in equal buckets that start at `fromMs`. */
export interface LogHistogram {
  readonly fromMs: number;
  readonly stepMs: number;
  /** One entry per bucket, with a count for each of `LOG_LEVELS`. */
  readonly bars: readonly (readonly number[])[];
}

/** Bucket sizes in seconds. Each is a multiple of the previous one, so that histograms merge exactly. Larger ones double. */
const STEPS_S = [1, 5, 10, 30, 60, 300, 600, 1_800, 3_600, 10_800, 21_600, 43_200, 86_400];
const BARS_MAX = 120;

/** Counts lines by time and level. The buckets grow with the covered time, so its memory is constant. */
export class LevelCounts {
  /** By the start of the bucket. */
  #buckets = new Map<number, number[]>();
  #stepMs = 1_000;
  #firstMs = Infinity;
  #lastMs = -Infinity;

  add(atMs: number, level: LogLevel | null): void {
    const bucket = this.#bucketAt(atMs);
    const index = LOG_LEVELS.indexOf(level ?? 'I');
    bucket[index] = (bucket[index] ?? 0) + 1;
  }

  /** Extends the histogram to a time, without counting a line. */
  cover(atMs: number): void {
    this.#firstMs = Math.min(this.#firstMs, atMs);
    this.#lastMs = Math.max(this.#lastMs, atMs);
    while (this.#barCount > BARS_MAX) {
      this.#coarsen();
    }
  }

  merge({ fromMs, stepMs, bars }: LogHistogram): void {
    while (this.#stepMs < stepMs) {
      this.#coarsen();
    }
    bars.forEach((bar, index) => this.#addBar(fromMs + index * stepMs, bar));
  }

  /** Returns undefined if it covers no time. */
  toHistogram(): LogHistogram | undefined {
    if (this.#lastMs < this.#firstMs) {
      return undefined;
    }
    const [fromMs, stepMs] = [this.#startOf(this.#firstMs), this.#stepMs];
    const bars = Array.from({ length: this.#barCount }, (_, index) => [
      ...(this.#buckets.get(fromMs + index * stepMs) ?? [0, 0, 0, 0]),
    ]);
    return { fromMs, stepMs, bars };
  }

  get #barCount(): number {
    return Math.floor(this.#lastMs / this.#stepMs) - Math.floor(this.#firstMs / this.#stepMs) + 1;
  }

  #startOf(atMs: number): number {
    return Math.floor(atMs / this.#stepMs) * this.#stepMs;
  }

  #bucketAt(atMs: number): number[] {
    this.cover(atMs);
    const startMs = this.#startOf(atMs);
    let bucket = this.#buckets.get(startMs);
    if (bucket === undefined) {
      bucket = [0, 0, 0, 0];
      this.#buckets.set(startMs, bucket);
    }
    return bucket;
  }

  #addBar(atMs: number, bar: readonly number[]): void {
    const bucket = this.#bucketAt(atMs);
    bucket.forEach((count, index) => (bucket[index] = count + (bar[index] ?? 0)));
  }

  #coarsen(): void {
    const seconds = this.#stepMs / 1_000;
    this.#stepMs = 1_000 * (STEPS_S.find((each) => each > seconds) ?? 2 * seconds);
    const merged = Map.groupBy(this.#buckets, ([startMs]) => this.#startOf(startMs));
    this.#buckets = new Map(
      [...merged].map(([startMs, buckets]) => [
        startMs,
        LOG_LEVELS.map((_, index) => buckets.reduce((sum, [, bar]) => sum + (bar[index] ?? 0), 0)),
      ]),
    );
  }
}
