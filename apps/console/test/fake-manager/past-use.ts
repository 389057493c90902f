import type { UsageSteps } from '@skep/controlplane/usage-history';
import { USAGE_METRICS, UsageHistory, UsageSample } from '@skep/controlplane/usage-history';

import type { HoursWanted } from './history.ts';
import { measuredUse, type Then } from './use.ts';
import type { World } from './world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** A little more than the fine steps reach back. */
const FINE_MS = 65 * MINUTE_MS;
/** When nobody measured: shown as gaps in the hour and in the day. */
const GAPS = [
  { fromMs: 28 * MINUTE_MS, untilMs: 24 * MINUTE_MS },
  { fromMs: 9 * HOUR_MS, untilMs: 8 * HOUR_MS },
] as const;

/**
 * What a world's nodes and tasks used, as if all of them had been there for a month: the last day as a manager remembers it,
 * and the days before as its database does. Made when it is first looked at.
 */
export class PastUse extends UsageHistory {
  readonly #world: World;
  #isMade = false;

  constructor(world: World) {
    super();
    this.#world = world;
  }

  override record(...args: Parameters<UsageHistory['record']>): void {
    this.#make();
    super.record(...args);
  }

  override read(...args: Parameters<UsageHistory['read']>): UsageSteps | undefined {
    this.#make();
    return super.read(...args);
  }

  override trend(...args: Parameters<UsageHistory['trend']>): (number | null)[] | undefined {
    this.#make();
    return super.trend(...args);
  }

  /** The last day again and again, calmer at weekends. */
  hours({
    kind,
    targetId,
    from,
    until,
  }: HoursWanted): { at: Date; figures: Record<string, [number, number]> }[] {
    const { nowMs } = this.#world;
    const day = this.read(kind, targetId, { fromMs: nowMs - DAY_MS, untilMs: nowMs, nowMs });
    if (day === undefined) {
      return [];
    }
    const hourly = day.merged(HOUR_MS / day.stepMs);
    const columns = USAGE_METRICS[kind].map((name, figure) => ({
      name,
      avg: hourly.column(figure, 0),
      max: hourly.column(figure, 1),
    }));
    const rows = [];
    for (let atMs = from.getTime(); atMs + HOUR_MS <= Math.min(until.getTime(), nowMs); atMs += HOUR_MS) {
      const at = new Date(atMs);
      const share = at.getUTCDay() % 6 === 0 ? 0.6 : 1;
      const daysBefore = Math.max(0, Math.ceil((hourly.first * HOUR_MS - atMs) / DAY_MS));
      const step = (atMs + daysBefore * DAY_MS) / HOUR_MS - hourly.first;
      const known = columns.flatMap(({ name, avg, max }): [string, [number, number]][] => {
        const [average, peak] = [avg[step] ?? null, max[step] ?? null];
        return average === null || peak === null ? [] : [[name, [average * share, peak * share]]];
      });
      rows.push({ at, figures: Object.fromEntries(known) });
    }
    return rows;
  }

  #make(): void {
    if (this.#isMade) {
      return;
    }
    this.#isMade = true;
    const { nowMs, view } = this.#world;
    const nodes = view.list('node');
    let then: Then | undefined;
    const usage = measuredUse(this.#world, () => then);
    for (const atMs of timesBefore(nowMs)) {
      // Half as much in the middle of the night, which was half a day ago.
      const load = 1 - 0.5 * Math.sin((Math.PI * (nowMs - atMs)) / DAY_MS) ** 2;
      then = { nowMs: atMs, load };
      const sample = new UsageSample(this, atMs);
      nodes.forEach((node) => {
        sample.add(view, usage, node);
      });
      Array.from(sample.finish());
    }
  }
}

/** One for each step that is kept: ten minutes apart at first, then half a minute. */
function timesBefore(nowMs: number): number[] {
  const times: number[] = [];
  for (let agoMs = 25 * HOUR_MS; agoMs > 0; agoMs -= agoMs > FINE_MS ? 10 * MINUTE_MS : MINUTE_MS / 2) {
    if (!GAPS.some(({ fromMs, untilMs }) => agoMs <= fromMs && agoMs > untilMs)) {
      times.push(nowMs - agoMs);
    }
  }
  return times;
}
