import type { UsageSteps } from '@skep/controlplane/usage-history';
import { USAGE_METRICS, UsageHistory, UsageSample, sampleRoutes } from '@skep/controlplane/usage-history';
import { routeIdOf } from '@skep/model';
import { routeOwnersOf } from '@skep/orchestrator';

import type { HourlyUsageQuery } from './history.ts';
import { fakeUsage, type UsageMoment } from './usage.ts';
import type { World } from './world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** Slightly more than the retention of the fine resolution. */
const FINE_MS = 65 * MINUTE_MS;
/** Periods without samples, which appear as gaps in the hour and day charts. */
const GAPS = [
  { fromMs: 28 * MINUTE_MS, untilMs: 24 * MINUTE_MS },
  { fromMs: 9 * HOUR_MS, untilMs: 8 * HOUR_MS },
] as const;

/**
 * Generates a month of usage history: the last day as a manager holds it in memory, and earlier days as database rows.
 * The data is generated on first use.
 */
export class FakeUsageHistory extends UsageHistory {
  readonly #world: World;
  #isGenerated = false;

  constructor(world: World) {
    super();
    this.#world = world;
  }

  override record(...args: Parameters<UsageHistory['record']>): void {
    this.#generate();
    super.record(...args);
  }

  override read(...args: Parameters<UsageHistory['read']>): UsageSteps | undefined {
    this.#generate();
    return super.read(...args);
  }

  override trend(...args: Parameters<UsageHistory['trend']>): (number | null)[] | undefined {
    this.#generate();
    return super.trend(...args);
  }

  /** Returns hourly rows that repeat the last day, with lower usage at weekends. */
  hours({
    kind,
    targetId,
    from,
    until,
  }: HourlyUsageQuery): { at: Date; figures: Record<string, [number, number]> }[] {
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
      const entries = columns.flatMap(({ name, avg, max }): [string, [number, number]][] => {
        const [average, peak] = [avg[step] ?? null, max[step] ?? null];
        return average === null || peak === null ? [] : [[name, [average * share, peak * share]]];
      });
      rows.push({ at, figures: Object.fromEntries(entries) });
    }
    return rows;
  }

  #generate(): void {
    if (this.#isGenerated) {
      return;
    }
    this.#isGenerated = true;
    const { nowMs, view } = this.#world;
    const nodes = view.list('node');
    const routeIds = routeOwnersOf(view).flatMap(({ id, routes }) =>
      routes.map(({ name }) => routeIdOf(id, name)),
    );
    let moment: UsageMoment | undefined;
    const usage = fakeUsage(this.#world, () => moment);
    for (const atMs of sampleTimes(nowMs)) {
      // The load drops to half at night, which was twelve hours ago.
      const load = 1 - 0.5 * Math.sin((Math.PI * (nowMs - atMs)) / DAY_MS) ** 2;
      moment = { nowMs: atMs, load };
      const sample = new UsageSample(this, atMs);
      nodes.forEach((node) => {
        sample.add(view, usage, node);
      });
      Array.from(sample.finish());
      Array.from(sampleRoutes(this, usage, routeIds, atMs));
    }
  }
}

/** Returns the sample times: every ten minutes, then every 30 seconds in the last hour. */
function sampleTimes(nowMs: number): number[] {
  const times: number[] = [];
  for (let agoMs = 25 * HOUR_MS; agoMs > 0; agoMs -= agoMs > FINE_MS ? 10 * MINUTE_MS : MINUTE_MS / 2) {
    if (!GAPS.some(({ fromMs, untilMs }) => agoMs <= fromMs && agoMs > untilMs)) {
      times.push(nowMs - agoMs);
    }
  }
  return times;
}
