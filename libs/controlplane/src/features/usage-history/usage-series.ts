import { LANES, RESOLUTIONS, USAGE_METRICS, type Resolution, type UsageKind } from './layout.ts';
import { UsageSteps } from './usage-steps.ts';
import { UNKNOWN, decodeValue, encodeValue } from './value-codec.ts';

const CODE_BYTES = 2;
/** Approximate overhead of a series: three typed arrays, their buffer, and the map entry. */
const OBJECT_BYTES = 750;
/**
 * If the clock goes back by up to this many steps, samples are dropped until it catches up. After a larger jump, the
 * later steps are discarded.
 */
const STEPS_BACK_MAX = 4;

export interface TrendOptions {
  readonly nowMs: number;
  /** A multiple of the fine step. */
  readonly stepMs: number;
  readonly count: number;
}

/** The wire format of consecutive steps. */
export interface PackedSteps {
  readonly first: number;
  /** The encoded values of each step, little-endian. */
  readonly codes: Uint8Array;
}

export function bytesOfSeries(kind: UsageKind): number {
  const [fine, coarse] = RESOLUTIONS[kind];
  const width = USAGE_METRICS[kind].length;
  const openBytes = width * 2 * Float64Array.BYTES_PER_ELEMENT;
  return (fine.steps + coarse.steps) * width * LANES * CODE_BYTES + openBytes + OBJECT_BYTES;
}

/**
 * The time series of one object: an hour in fine steps, downsampled to a day in coarse steps. Steps are counted from
 * the Unix epoch, so all managers use the same boundaries.
 */
export class UsageSeries {
  readonly kind: UsageKind;
  readonly #width: number;
  readonly #fine: Uint16Array;
  readonly #coarse: Uint16Array;
  /** The sum and the count of the samples in the current fine step, per metric. */
  readonly #open: Float64Array;
  #openStep = -1;
  #lastFine = -1;
  #lastCoarse = -1;

  constructor(kind: UsageKind) {
    const [fine, coarse] = RESOLUTIONS[kind];
    this.kind = kind;
    this.#width = USAGE_METRICS[kind].length;
    // One buffer for all three arrays: each buffer has an overhead, and there are thousands of series.
    const openLength = this.#width * 2;
    const openBytes = openLength * Float64Array.BYTES_PER_ELEMENT;
    const fineLength = fine.steps * this.#width * LANES;
    const coarseLength = coarse.steps * this.#width * LANES;
    const memory = new ArrayBuffer(openBytes + (fineLength + coarseLength) * CODE_BYTES);
    this.#open = new Float64Array(memory, 0, openLength);
    this.#fine = new Uint16Array(memory, openBytes, fineLength);
    this.#coarse = new Uint16Array(memory, openBytes + fineLength * CODE_BYTES, coarseLength);
  }

  /** The end of the last step with data. */
  get untilMs(): number {
    return (this.#lastFine + 1) * RESOLUTIONS[this.kind][0].stepMs;
  }

  /** The start of the first coarse step with data, or undefined if there is none. */
  get beginMs(): number | undefined {
    const levels = RESOLUTIONS[this.kind];
    const lengthMs = levels[1].stepMs;
    for (const level of [1, 0] as const) {
      const first = this.pack(level, 0, Number.POSITIVE_INFINITY)?.first;
      if (first !== undefined) {
        return Math.floor((first * levels[level].stepMs) / lengthMs) * lengthMs;
      }
    }
    return undefined;
  }

  /** Records a sample, in the order of the metrics. NaN is unknown. */
  record(atMs: number, values: ArrayLike<number>): void {
    const step = Math.floor(atMs / RESOLUTIONS[this.kind][0].stepMs);
    if (step < this.#lastFine - STEPS_BACK_MAX) {
      this.#truncateFrom(step);
    } else if (step < this.#lastFine) {
      return;
    }
    this.#downsample(step);
    this.#advanceFine(step);
    // The step may already exist, from a manager whose clock is ahead. Its sums were not replicated.
    if (step !== this.#openStep) {
      this.#openStep = step;
      this.#open.fill(0);
    }
    const row = this.#rowOf(0, step);
    for (let metric = 0; metric < this.#width; metric += 1) {
      const value = values[metric] ?? Number.NaN;
      if (value >= 0) {
        const sum = (this.#open[metric * 2] ?? 0) + value;
        const count = (this.#open[metric * 2 + 1] ?? 0) + 1;
        this.#open[metric * 2] = sum;
        this.#open[metric * 2 + 1] = count;
        const at = row + metric * LANES;
        this.#fine[at] = encodeValue(sum / count);
        this.#fine[at + 1] = Math.max(this.#fine[at + 1] ?? UNKNOWN, encodeValue(value));
      }
    }
  }

  /**
   * Returns the averages of one metric in `count` intervals up to now, with null for gaps. It serves the sparklines of
   * many objects, so it decodes only the fine steps that it needs.
   */
  trend(metric: number, { nowMs, stepMs, count }: TrendOptions): (number | null)[] {
    const perStep = stepMs / RESOLUTIONS[this.kind][0].stepMs;
    const last = Math.floor(nowMs / stepMs);
    return Array.from({ length: count }, (_, index) => {
      const first = (last - count + 1 + index) * perStep;
      let sum = 0;
      let known = 0;
      for (let step = first; step < first + perStep; step += 1) {
        const code = this.#has(0, step) ? this.#fine[this.#rowOf(0, step) + metric * LANES] : UNKNOWN;
        if (code !== undefined && code !== UNKNOWN) {
          sum += decodeValue(code);
          known += 1;
        }
      }
      return known === 0 ? null : sum / known;
    });
  }

  /** Returns the steps of one resolution that overlap the range. */
  read(level: 0 | 1, fromMs: number, untilMs: number): UsageSteps {
    const { stepMs } = RESOLUTIONS[this.kind][level];
    const first = Math.floor(fromMs / stepMs);
    const found = new UsageSteps(this.#width, { first, stepMs, count: Math.ceil(untilMs / stepMs) - first });
    for (let step = first; step < first + found.count; step += 1) {
      if (level === 1 && step > this.#lastCoarse) {
        this.#aggregate(step, found);
      } else if (this.#has(level, step)) {
        const codes = level === 0 ? this.#fine : this.#coarse;
        const row = this.#rowOf(level, step);
        for (let lane = 0; lane < this.#width * LANES; lane += 1) {
          found.values[(step - first) * this.#width * LANES + lane] = decodeValue(
            codes[row + lane] ?? UNKNOWN,
          );
        }
      }
    }
    return found;
  }

  /** Encodes the steps that ended after `sinceMs` and are complete at `nowMs`. Returns undefined if there are none. */
  pack(level: 0 | 1, sinceMs: number, nowMs: number): PackedSteps | undefined {
    const { stepMs, steps } = RESOLUTIONS[this.kind][level];
    const lastKnown = level === 0 ? this.#lastFine : this.#lastCoarse;
    const last = Math.min(lastKnown, Math.floor(nowMs / stepMs) - 1);
    const codes = level === 0 ? this.#fine : this.#coarse;
    const length = this.#width * LANES;
    let first = Math.max(lastKnown - steps + 1, Math.floor(sinceMs / stepMs), 0);
    while (first <= last && isUnknown(codes, this.#rowOf(level, first), length)) {
      first += 1;
    }
    if (lastKnown < 0 || last < first) {
      return undefined;
    }
    const packed = new DataView(new ArrayBuffer((last - first + 1) * length * CODE_BYTES));
    for (let step = first, at = 0; step <= last; step += 1) {
      const row = this.#rowOf(level, step);
      for (let lane = 0; lane < length; lane += 1, at += CODE_BYTES) {
        packed.setUint16(at, codes[row + lane] ?? UNKNOWN, true);
      }
    }
    return { first, codes: new Uint8Array(packed.buffer) };
  }

  /**
   * Merges the steps of another manager, which may have fewer or more metrics. Unknown values do not overwrite existing
   * ones.
   */
  unpack(level: 0 | 1, { first, codes: bytes }: PackedSteps, width: number): void {
    const packed = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const length = width * LANES;
    const codes = level === 0 ? this.#fine : this.#coarse;
    const count = Math.floor(bytes.byteLength / (length * CODE_BYTES));
    for (let index = 0; index < count; index += 1) {
      const step = first + index;
      this.#downsample(
        Math.floor((step * RESOLUTIONS[this.kind][level].stepMs) / RESOLUTIONS[this.kind][0].stepMs),
      );
      if (level === 0) {
        this.#advanceFine(step);
      } else {
        this.#advanceCoarse(step);
      }
      if (!this.#has(level, step)) {
        continue;
      }
      const row = this.#rowOf(level, step);
      for (let lane = 0; lane < Math.min(length, this.#width * LANES); lane += 1) {
        const code = packed.getUint16((index * length + lane) * CODE_BYTES, true);
        if (code !== UNKNOWN) {
          codes[row + lane] = code;
        }
      }
    }
  }

  /** Downsamples the coarse steps that are complete, before newer fine steps overwrite their source. */
  #downsample(fineNow: number): void {
    const [fine, coarse] = RESOLUTIONS[this.kind];
    if (this.#lastFine < 0) {
      return;
    }
    const coarseOf = (step: number): number => Math.floor((step * fine.stepMs) / coarse.stepMs);
    const last = Math.min(coarseOf(this.#lastFine), coarseOf(fineNow) - 1);
    const oldest = coarseOf(Math.max(0, this.#lastFine - fine.steps + 1));
    for (let step = Math.max(this.#lastCoarse + 1, oldest); step <= last; step += 1) {
      const sums = new UsageSteps(this.#width, { first: step, stepMs: coarse.stepMs, count: 1 });
      this.#aggregate(step, sums);
      this.#advanceCoarse(step);
      this.#coarse.set(Array.from(sums.values, encodeValue), this.#rowOf(1, step));
    }
  }

  #aggregate(step: number, into: UsageSteps): void {
    const { stepMs } = into;
    into.put(step, this.read(0, step * stepMs, (step + 1) * stepMs));
  }

  #advanceFine(step: number): void {
    this.#clearBetween(this.#fine, RESOLUTIONS[this.kind][0], this.#lastFine, step);
    this.#lastFine = Math.max(this.#lastFine, step);
  }

  #advanceCoarse(step: number): void {
    this.#clearBetween(this.#coarse, RESOLUTIONS[this.kind][1], this.#lastCoarse, step);
    this.#lastCoarse = Math.max(this.#lastCoarse, step);
  }

  /** Clears the ring slots of the steps after `last` up to `step`, which still hold the previous cycle. */
  #clearBetween(codes: Uint16Array, { steps }: Resolution, last: number, step: number): void {
    const length = this.#width * LANES;
    for (let next = Math.max(last + 1, step - steps + 1); next <= step; next += 1) {
      const row = (next % steps) * length;
      codes.fill(UNKNOWN, row, row + length);
    }
  }

  #has(level: 0 | 1, step: number): boolean {
    const last = level === 0 ? this.#lastFine : this.#lastCoarse;
    return step >= 0 && step <= last && step > last - RESOLUTIONS[this.kind][level].steps;
  }

  #rowOf(level: 0 | 1, step: number): number {
    return (step % RESOLUTIONS[this.kind][level].steps) * this.#width * LANES;
  }

  /** Discards the steps from `step` on, which were recorded while the clock was ahead. */
  #truncateFrom(step: number): void {
    const [fine, coarse] = RESOLUTIONS[this.kind];
    const coarseNow = Math.floor((step * fine.stepMs) / coarse.stepMs);
    this.#clearBetween(this.#fine, fine, step - 1, this.#lastFine);
    this.#lastFine = step - 1;
    this.#clearBetween(this.#coarse, coarse, coarseNow - 1, this.#lastCoarse);
    this.#lastCoarse = Math.min(this.#lastCoarse, coarseNow - 1);
  }
}

function isUnknown(codes: Uint16Array, from: number, length: number): boolean {
  for (let at = from; at < from + length; at += 1) {
    if (codes[at] !== UNKNOWN) {
      return false;
    }
  }
  return true;
}
