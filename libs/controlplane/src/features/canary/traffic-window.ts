import type { RevisionTraffic, StageTraffic } from '@skep/orchestrator';
import {
  EMPTY_HISTOGRAM,
  latencyInBucket,
  mergeHistograms,
  percentilesOf,
  type TrafficCounts,
} from '@skep/wire';

/** The recent traffic covers between one and two of these periods. */
const RECENT_MS = 5000;

interface Pair {
  readonly live: TrafficCounts;
  readonly trial: TrafficCounts;
}

const NO_COUNTS: TrafficCounts = { requests: 0, responses: 0, errors: 0, latency: EMPTY_HISTOGRAM };
const NONE: Pair = { live: NO_COUNTS, trial: NO_COUNTS };

const addCounts = (a: TrafficCounts, b: TrafficCounts): TrafficCounts => ({
  requests: a.requests + b.requests,
  responses: a.responses + b.responses,
  errors: a.errors + b.errors,
  latency: mergeHistograms(a.latency, b.latency),
});

const add = (a: Pair, b: Pair): Pair => ({
  live: addCounts(a.live, b.live),
  trial: addCounts(a.trial, b.trial),
});
const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

function toRevision({ requests, responses, errors, latency }: TrafficCounts): RevisionTraffic {
  const timed = sum(latency);
  return {
    requests,
    responses,
    errors,
    // A stream has its headers long before it ends, and a refused connection has none.
    answered: Math.max(responses, timed),
    latencyP95Ms: percentilesOf(latency)?.latencyP95Ms,
    slowerThan: (limitMs) => [
      sum(latency.filter((_, bucket) => latencyInBucket(bucket, 0) >= limitMs)),
      timed,
    ],
  };
}

const compare = ({ live, trial }: Pair): StageTraffic['step'] => ({
  live: toRevision(live),
  trial: toRevision(trial),
});

/** Sums the reports of all proxies for one step of a canary. The times are monotonic. */
export class TrafficWindow {
  readonly #startMs: number;
  #total = NONE;
  #recent = { period: 0, current: NONE, previous: NONE };

  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  record(report: Pair, atMs: number): void {
    const recent = this.#recentAt(atMs);
    this.#total = add(this.#total, report);
    this.#recent = { ...recent, current: add(recent.current, report) };
  }

  read(atMs: number): StageTraffic {
    const { current, previous } = this.#recentAt(atMs);
    return {
      step: compare(this.#total),
      recent: compare(add(current, previous)),
      observedMs: atMs - this.#startMs,
    };
  }

  #recentAt(atMs: number): { period: number; current: Pair; previous: Pair } {
    const period = Math.floor((atMs - this.#startMs) / RECENT_MS);
    const age = period - this.#recent.period;
    return age === 0
      ? this.#recent
      : { period, current: NONE, previous: age === 1 ? this.#recent.current : NONE };
  }
}
