import { routeIdOf } from '@skep/model';
import { EMPTY_HISTOGRAM, type TrafficCounts, type TrialReport, type WireRoutes } from '@skep/wire';

import { trialIdOf, type BackendSlots } from '../plan/backend-slots.ts';
import { LATENCY_TABLE } from '../plan/latency-rules.ts';
import { LATENCY_ENTRY } from './latency-collector.ts';
import { BACKEND_STATS_COMMAND, parseBackendStats } from './route-stats.ts';

export const TRIAL_STATS_COMMAND = `show info; ${BACKEND_STATS_COMMAND}; show table ${LATENCY_TABLE}`;

const STATUS_COLUMNS = ['1xx', '2xx', '3xx', '4xx', '5xx'].map((status) => `hrsp_${status}`);

/** Turns HAProxy's counters into the traffic since the previous sample, for each service with a revision on trial. */
export class TrialSampler {
  /** By worker, revision and backends, so that a change of any of them starts a new baseline. */
  #totals = new Map<string, TrafficCounts>();

  /** `text` is the response to {@link TRIAL_STATS_COMMAND}. */
  sample(
    text: string,
    owners: readonly WireRoutes[],
    slots: BackendSlots['byRoute'],
  ): TrialReport['services'] {
    const pid = /^Pid: (\d+)$/m.exec(text)?.[1];
    const read = counterReader(text);
    const [before, totals] = [this.#totals, new Map<string, TrafficCounts>()];
    this.#totals = totals;
    return owners.flatMap(({ id, routes, trial: { specVersion } = {} }) => {
      if (specVersion === undefined) {
        return [];
      }
      const increase = (slotIds: readonly string[]): TrafficCounts | undefined => {
        const backends = slotIds.flatMap((slotId) => slots[slotId]?.backend ?? []);
        const [key, counts] = [[pid, id, specVersion, ...backends].join(), read(backends)];
        totals.set(key, counts);
        const earlier = before.get(key);
        return earlier && subtract(counts, earlier);
      };
      const routeIds = routes.map(({ name }) => routeIdOf(id, name));
      const [live, trial] = [increase(routeIds), increase(routeIds.map(trialIdOf))];
      return live && trial ? { serviceId: id, specVersion, live, trial } : [];
    });
  }
}

function counterReader(text: string): (backends: readonly string[]) => TrafficCounts {
  const rows = parseBackendStats(text.slice(text.indexOf('# pxname')));
  const buckets = Map.groupBy(text.matchAll(LATENCY_ENTRY), ([, , backend]) => backend);
  return (backends) => {
    const sum = (...columns: readonly string[]): number =>
      backends
        .flatMap((name) => columns.map((column) => rows.get(name)?.(column) ?? 0))
        .reduce((a, b) => a + b, 0);
    const latency = [...EMPTY_HISTOGRAM];
    for (const [, , , bucket, count] of backends.flatMap((name) => buckets.get(name) ?? [])) {
      latency[Number(bucket)] = (latency[Number(bucket)] ?? 0) + Number(count);
    }
    return { requests: sum('stot'), responses: sum(...STATUS_COLUMNS), errors: sum('hrsp_5xx'), latency };
  };
}

function subtract(a: TrafficCounts, b: TrafficCounts): TrafficCounts {
  const minus = (x: number, y = 0): number => Math.max(0, x - y);
  return {
    requests: minus(a.requests, b.requests),
    responses: minus(a.responses, b.responses),
    errors: minus(a.errors, b.errors),
    latency: a.latency.map((count, bucket) => minus(count, b.latency[bucket])),
  };
}
