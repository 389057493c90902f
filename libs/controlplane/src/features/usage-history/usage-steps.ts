import { LANES } from './layout.ts';

/** The averages and peaks of some metrics in consecutive steps. NaN is unknown. */
export class UsageSteps {
  /** The number of the first step, counted from the Unix epoch. */
  readonly first: number;
  readonly stepMs: number;
  readonly count: number;
  /** The average and the peak of each metric, step by step. */
  readonly values: Float64Array;
  readonly #width: number;

  constructor(
    width: number,
    { first, stepMs, count }: { readonly first: number; readonly stepMs: number; readonly count: number },
  ) {
    this.first = first;
    this.stepMs = stepMs;
    this.count = Math.max(0, count);
    this.#width = width;
    this.values = new Float64Array(this.count * width * LANES).fill(Number.NaN);
  }

  /** Aggregates many steps into one: the average of the averages and the highest peak. Skips unknown steps. */
  put(step: number, from: UsageSteps): void {
    const row = (step - this.first) * this.#width * LANES;
    for (let metric = 0; metric < this.#width; metric += 1) {
      let sum = 0;
      let count = 0;
      let peak = Number.NaN;
      for (let at = metric * LANES; at < from.values.length; at += this.#width * LANES) {
        const average = from.values[at] ?? Number.NaN;
        const high = from.values[at + 1] ?? Number.NaN;
        if (average >= 0) {
          sum += average;
          count += 1;
          peak = high <= peak ? peak : high;
        }
      }
      this.values[row + metric * LANES] = count === 0 ? Number.NaN : sum / count;
      this.values[row + metric * LANES + 1] = peak;
    }
  }

  set(step: number, metric: number, [average, peak]: readonly [number, number]): void {
    if (step >= this.first && step < this.first + this.count) {
      this.values.set([average, peak], ((step - this.first) * this.#width + metric) * LANES);
    }
  }

  /** Fills unknown values from steps with the same length and metrics. */
  fillGaps(others: UsageSteps): void {
    const offset = (others.first - this.first) * this.#width * LANES;
    others.values.forEach((value, at) => {
      if (Number.isNaN(this.values[at + offset] ?? 0)) {
        this.values[at + offset] = value;
      }
    });
  }

  /** Adds the known averages of steps with the same length and metrics. A peak becomes the highest known value. */
  add(others: UsageSteps): void {
    const offset = (others.first - this.first) * this.#width * LANES;
    for (let at = 0; at < others.values.length; at += LANES) {
      const average = others.values[at] ?? Number.NaN;
      if (average >= 0) {
        const sum = average + (this.values[at + offset] || 0);
        const peak = Math.max(sum, others.values[at + 1] || 0, this.values[at + offset + 1] || 0);
        this.values[at + offset] = sum;
        this.values[at + offset + 1] = peak;
      }
    }
  }

  /** Downsamples to steps that are `factor` times as long. */
  merged(factor: number): UsageSteps {
    if (factor === 1) {
      return this;
    }
    const first = Math.floor(this.first / factor);
    const count = Math.ceil((this.first + this.count) / factor) - first;
    const merged = new UsageSteps(this.#width, { first, stepMs: this.stepMs * factor, count });
    for (let step = first; step < first + count; step += 1) {
      merged.put(step, this.#slice(step * factor, (step + 1) * factor));
    }
    return merged;
  }

  /** Returns the last `count` steps. */
  newest(count: number): UsageSteps {
    const end = this.first + this.count;
    return count >= this.count ? this : this.#slice(end - count, end);
  }

  /** Returns the averages (lane 0) or peaks (lane 1) of one metric, with null for gaps. */
  column(metric: number, lane: 0 | 1): (number | null)[] {
    return Array.from({ length: this.count }, (_, step) => {
      const value = this.values[(step * this.#width + metric) * LANES + lane] ?? Number.NaN;
      return Number.isNaN(value) ? null : value;
    });
  }

  #slice(from: number, until: number): UsageSteps {
    const first = Math.max(from, this.first);
    const end = Math.min(until, this.first + this.count);
    const part = new UsageSteps(this.#width, { first, stepMs: this.stepMs, count: end - first });
    const length = this.#width * LANES;
    part.values.set(this.values.subarray((first - this.first) * length, (end - this.first) * length));
    return part;
  }
}
