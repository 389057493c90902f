import { MultiMap, setOrDelete } from '@skep/kernel';
import {
  ROUTE_METRICS,
  mergeHistograms,
  unpackMetrics,
  type LatencyHistogram,
  type RouteMetrics,
  type UsageReport,
} from '@skep/wire';

const COUNTERS = ['requestsTotal', 'clientErrorsTotal', 'serverErrorsTotal', 'connectErrorsTotal'] as const;
type Counts = Record<(typeof COUNTERS)[number], number>;

/** The traffic of a route on all proxy nodes. */
export interface RouteTraffic {
  /** The time of the latest report, by the leader's clock, and its interval. */
  readonly atMs: number;
  readonly everyMs: number;
  /** Counted since this manager became the leader. */
  readonly totals: Readonly<Counts>;
  readonly perSecond: Readonly<Counts>;
  /** Weighted by each node's request rate. Absent without requests. */
  readonly latencyMs?: number | undefined;
  /** Responses per second by latency, and their numbers since this manager became the leader. Absent without any. */
  readonly latencyRates?: LatencyHistogram | undefined;
  readonly latencyTotals?: LatencyHistogram | undefined;
  /** The port on which the latest requests, in the last few minutes, could not connect to any task. */
  readonly refusedPort?: number | undefined;
  /** Set if the latest requests, in the last few minutes, all got a server error: the start of their last interval. */
  readonly failingAtMs?: number | undefined;
  /** Whether the latest requests, however old, were served. Absent if this leader has seen none. */
  readonly wasServed?: boolean | undefined;
}

/** The request rate of some routes on one proxy node. */
export interface NodeRequests {
  readonly atMs: number;
  readonly everyMs: number;
  readonly rate: number;
}

export interface RouteSample {
  readonly atMs: number;
  /** The arrival time by the leader's monotonic clock. */
  readonly receivedMs: number;
  readonly everyMs: number;
  /** The time of the sample by the node's monotonic clock. */
  readonly atSeconds: number;
  readonly routes: UsageReport['routes'];
  readonly latency?: UsageReport['latency'];
}

interface NodeTraffic {
  readonly sample: RouteSample;
  /** When the last sample without rates was received. */
  readonly firstMs: number;
  readonly metrics: ReadonlyMap<string, RouteMetrics>;
  /** The routes with requests since the previous sample. Absent after the first one. */
  readonly rates: ReadonlyMap<string, Counts> | undefined;
  readonly latencyRates: ReadonlyMap<string, LatencyHistogram> | undefined;
  /** The routes whose counters restarted since the previous sample. Their rates are too low. */
  readonly restarted: ReadonlySet<string>;
  /** The outcome of each route's last interval with requests. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
}

interface Outcome {
  /** Set if none of the requests could connect. */
  readonly refusedPort: number | undefined;
  /** The server errors since the last interval with another response. */
  readonly failures: number;
  readonly startMs: number;
  readonly receivedMs: number;
}

/** A sample expires after this many intervals. */
export const EXPIRY_INTERVALS = 3;
/** Long enough for a user to try a domain and then ask why it fails. */
const REFUSAL_MEMORY_MS = 300_000;
/** Fewer server errors in a row can come from one broken page. */
const FAILURES_MIN = 3;
/** Bounds the totals of routes that no longer exist. */
const TOTALS_MAX = 20_000;

const noCounts = (): Counts => ({
  requestsTotal: 0,
  clientErrorsTotal: 0,
  serverErrorsTotal: 0,
  connectErrorsTotal: 0,
});

const isReset = (current: RouteMetrics, earlier: RouteMetrics): boolean =>
  current.port !== earlier.port || COUNTERS.some((name) => (current[name] ?? 0) < (earlier[name] ?? 0));

const isExpired = ({ receivedMs, everyMs }: RouteSample, monotonicMs: number): boolean =>
  monotonicMs - receivedMs > EXPIRY_INTERVALS * everyMs;

const servedRoutes = (traffic: NodeTraffic | undefined): Set<string> =>
  new Set([...(traffic?.outcomes.keys() ?? []), ...(traffic?.latencyRates?.keys() ?? [])]);

/** Sets a total. Insertion order puts the route that has been idle for longest first, which is evicted at the limit. */
function setTotal<T>(totals: Map<string, T>, id: string, total: T): void {
  totals.delete(id);
  totals.set(id, total);
  if (totals.size > TOTALS_MAX) {
    totals.delete(totals.keys().next().value ?? '');
  }
}

/** The node that had requests last decides, so that one good request clears the problem. */
function problemsOf(
  nodes: readonly NodeTraffic[],
  routeId: string,
  monotonicMs: number,
): Pick<RouteTraffic, 'refusedPort' | 'failingAtMs' | 'wasServed'> {
  let latest: Outcome | undefined;
  for (const { outcomes } of nodes) {
    const outcome = outcomes.get(routeId);
    latest = outcome !== undefined && outcome.receivedMs >= (latest?.receivedMs ?? 0) ? outcome : latest;
  }
  if (latest === undefined) {
    return {};
  }
  const { refusedPort, failures, startMs, receivedMs } = latest;
  const failingAtMs = failures >= FAILURES_MIN ? startMs : undefined;
  const wasServed = refusedPort === undefined && failingAtMs === undefined;
  return monotonicMs - receivedMs > REFUSAL_MEMORY_MS
    ? { wasServed }
    : { refusedPort, failingAtMs, wasServed };
}

function latencyRatesOf(nodes: readonly NodeTraffic[], routeId: string): LatencyHistogram | undefined {
  let merged: LatencyHistogram | undefined;
  for (const { latencyRates } of nodes) {
    const rates = latencyRates?.get(routeId);
    merged = rates === undefined ? merged : mergeHistograms(merged, rates);
  }
  return merged;
}

/** Sums the route metrics of the proxy nodes. The totals keep rising when a proxy resets its counters or goes away. */
export class RouteTrafficCache {
  readonly #nodes = new Map<string, NodeTraffic>();
  /** The nodes that have an outcome or a latency for each route. */
  readonly #nodeIdsByRoute = new MultiMap<string>();
  readonly #totals = new Map<string, Counts>();
  readonly #latencyTotals = new Map<string, LatencyHistogram>();
  readonly #requestedMs = new Map<string, number>();
  #latest: { readonly sample: RouteSample | undefined; readonly foundMs: number } | undefined;

  record(nodeId: string, sample: RouteSample): void {
    if (sample.routes === undefined) {
      return;
    }
    const { ids, rows } = sample.routes;
    const metrics = new Map(
      ids.map((id, index) => [id, unpackMetrics(ROUTE_METRICS, rows, { index, count: ids.length })]),
    );
    const before = this.#nodes.get(nodeId);
    const seconds = sample.atSeconds - (before?.sample.atSeconds ?? Number.POSITIVE_INFINITY);
    const rates =
      before === undefined || seconds <= 0 ? undefined : this.#count(metrics, before.metrics, seconds);
    const outcomes = new Map([...(before?.outcomes ?? [])].filter(([id]) => metrics.has(id)));
    rates?.forEach(({ requestsTotal, connectErrorsTotal, serverErrorsTotal }, id) => {
      const failures = (outcomes.get(id)?.failures ?? 0) + Math.round(serverErrorsTotal * seconds);
      const isRefused = connectErrorsTotal > 0 && connectErrorsTotal >= requestsTotal;
      outcomes.set(id, {
        refusedPort: isRefused ? metrics.get(id)?.port : undefined,
        failures: serverErrorsTotal > 0 && serverErrorsTotal >= requestsTotal ? failures : 0,
        startMs: sample.atMs - seconds * 1000,
        receivedMs: sample.receivedMs,
      });
    });
    const restarted = new Set(
      [...(before?.metrics ?? [])]
        .filter(([id, earlier]) => isReset(metrics.get(id) ?? {}, earlier))
        .map(([id]) => id),
    );
    const latencyRates = rates && this.#countLatency(sample, seconds);
    const firstMs = (rates && before?.firstMs) ?? sample.receivedMs;
    this.#store(nodeId, { sample, firstMs, metrics, rates, latencyRates, restarted, outcomes });
  }

  #store(nodeId: string, traffic: NodeTraffic): void {
    this.#replace(nodeId, traffic);
    for (const [id, { openRequests = 0 }] of traffic.metrics) {
      if (openRequests > 0 || traffic.rates?.has(id) === true) {
        setTotal(this.#requestedMs, id, traffic.sample.receivedMs);
      }
    }
  }

  #replace(nodeId: string, traffic: NodeTraffic | undefined): void {
    const served = servedRoutes(traffic);
    for (const id of servedRoutes(this.#nodes.get(nodeId))) {
      if (!served.has(id)) {
        this.#nodeIdsByRoute.delete(id, nodeId);
      }
    }
    served.forEach((id) => this.#nodeIdsByRoute.add(id, nodeId));
    setOrDelete(this.#nodes, nodeId, traffic);
    this.#latest = undefined;
  }

  forget(nodeId: string): void {
    this.#replace(nodeId, undefined);
  }

  clear(): void {
    this.#nodes.forEach((_, nodeId) => this.forget(nodeId));
    this.#totals.clear();
    this.#latencyTotals.clear();
    this.#requestedMs.clear();
  }

  /** Returns when a report last showed new or open requests for a route, by the monotonic clock. */
  lastRequestMs(routeId: string): number | undefined {
    return this.#requestedMs.get(routeId);
  }

  firstReportMs(nodeId: string): number | undefined {
    return this.#nodes.get(nodeId)?.firstMs;
  }

  lastReportMs(nodeId: string): number | undefined {
    return this.#nodes.get(nodeId)?.sample.receivedMs;
  }

  /** Returns undefined unless a proxy has reported twice, and recently. */
  route(routeId: string, monotonicMs: number): RouteTraffic | undefined {
    const latest = this.#latestSample(monotonicMs);
    const nodes = this.#nodeIdsByRoute.get(routeId).flatMap((id) => this.#nodes.get(id) ?? []);
    const current = nodes.filter(({ sample }) => !isExpired(sample, monotonicMs));
    const perSecond = noCounts();
    let weightedMs: number | undefined;
    for (const { metrics, rates } of current) {
      const rate = rates?.get(routeId);
      if (rate !== undefined) {
        COUNTERS.forEach((name) => (perSecond[name] += rate[name]));
        const { latencyMs } = metrics.get(routeId) ?? {};
        weightedMs =
          latencyMs === undefined || rate.connectErrorsTotal >= rate.requestsTotal
            ? weightedMs
            : (weightedMs ?? 0) + latencyMs * rate.requestsTotal;
      }
    }
    const latencyMs =
      weightedMs === undefined || perSecond.requestsTotal === 0
        ? undefined
        : weightedMs / perSecond.requestsTotal;
    const totals = this.#totals.get(routeId) ?? noCounts();
    return (
      latest && {
        atMs: latest.atMs,
        everyMs: latest.everyMs,
        totals,
        perSecond,
        latencyMs,
        latencyRates: latencyRatesOf(current, routeId),
        latencyTotals: this.#latencyTotals.get(routeId),
        ...problemsOf(nodes, routeId, monotonicMs),
      }
    );
  }

  /** Returns a node's latest rate, however old. Returns undefined unless it covers a full interval. */
  requests(nodeId: string, routeIds: readonly string[]): NodeRequests | undefined {
    const traffic = this.#nodes.get(nodeId);
    if (traffic?.rates === undefined || routeIds.some((id) => traffic.restarted.has(id))) {
      return undefined;
    }
    const { sample, rates } = traffic;
    const rate = routeIds.reduce((sum, id) => sum + (rates.get(id)?.requestsTotal ?? 0), 0);
    return { atMs: sample.atMs, everyMs: sample.everyMs, rate };
  }

  /** Returns the latest sample with rates. It is the same for all routes, until a node reports or it expires. */
  #latestSample(monotonicMs: number): RouteSample | undefined {
    const known = this.#latest;
    if (known && known.foundMs <= monotonicMs && !(known.sample && isExpired(known.sample, monotonicMs))) {
      return known.sample;
    }
    let latest: RouteSample | undefined;
    for (const { sample, rates } of this.#nodes.values()) {
      if (
        rates !== undefined &&
        !isExpired(sample, monotonicMs) &&
        sample.atMs > (latest?.atMs ?? -Infinity)
      ) {
        latest = sample;
      }
    }
    this.#latest = { sample: latest, foundMs: monotonicMs };
    return latest;
  }

  /** Adds the histograms to the totals, and returns them as rates, because the intervals of nodes differ. */
  #countLatency({ latency = [] }: RouteSample, seconds: number): Map<string, LatencyHistogram> {
    for (const [id, counts] of latency) {
      setTotal(this.#latencyTotals, id, mergeHistograms(this.#latencyTotals.get(id), counts));
    }
    return new Map(latency.map(([id, counts]) => [id, counts.map((count) => count / seconds)]));
  }

  /** Adds the increase of each counter to the totals, and returns it as a rate. */
  #count(
    metrics: ReadonlyMap<string, RouteMetrics>,
    before: ReadonlyMap<string, RouteMetrics>,
    seconds: number,
  ): Map<string, Counts> {
    const rates = new Map<string, Counts>();
    for (const [id, current] of metrics) {
      const earlier = before.get(id) ?? {};
      const base = isReset(current, earlier) ? {} : earlier;
      const [rate, totals] = [noCounts(), this.#totals.get(id) ?? noCounts()];
      for (const name of COUNTERS) {
        const increase = (current[name] ?? 0) - (base[name] ?? 0);
        totals[name] += increase;
        rate[name] = increase / seconds;
      }
      if (COUNTERS.some((name) => rate[name] > 0)) {
        rates.set(id, rate);
        setTotal(this.#totals, id, totals);
      }
    }
    return rates;
  }
}
