import type { UpdateStrategy } from '@skep/model/update-strategy';

/** The traffic of one revision in a period. */
export interface RevisionTraffic {
  readonly requests: number;
  /** The requests that have a response, or at least its headers. */
  readonly answered: number;
  /** The responses that have ended, and those of them that are server errors. */
  readonly responses: number;
  readonly errors: number;
  readonly latencyP95Ms: number | undefined;
  /** Returns how many of the tasks' responses were certainly slower than this, and how many were timed. */
  readonly slowerThan: (latencyMs: number) => readonly [count: number, total: number];
}

export interface Comparison {
  readonly live: RevisionTraffic;
  readonly trial: RevisionTraffic;
}

type Limits = Pick<UpdateStrategy, 'minRequests' | 'maxErrorPoints' | 'maxLatencyRatio'>;

/** Three standard deviations, because the test is repeated for each report. */
const Z = 3;
/** Fewer bad responses never abort a canary. */
const FAILURES_MIN = 5;
/** A smaller difference in latency is noise, whatever the ratio is. */
const LATENCY_FLOOR_MS = 20;
/** The share of the responses above the 95th percentile. */
const SLOW_SHARE = 0.05;
/** Some requests are always in progress. */
const UNANSWERED_MARGIN = 0.25;

/** Returns the lower end of the Wilson score interval of a proportion, or 0 for too few cases. */
function lowerBound(count: number, total: number): number {
  if (count < FAILURES_MIN) {
    return 0;
  }
  const n = Math.max(count, total);
  const p = count / n;
  const margin = Z * Math.sqrt((p * (1 - p)) / n + (Z * Z) / (4 * n * n));
  return (p + (Z * Z) / (2 * n) - margin) / (1 + (Z * Z) / n);
}

const shareOf = (count: number, total: number): number => (total === 0 ? 0 : Math.min(1, count / total));
const percent = (share: number): string => `${String(Number((100 * share).toFixed(1)))}%`;
const unansweredOf = ({ requests, answered }: RevisionTraffic): number => Math.max(0, requests - answered);

/** Returns the first limit that the canary exceeds, by an estimate of each share. */
function excess(
  { live, trial }: Comparison,
  { maxErrorPoints, maxLatencyRatio }: Limits,
  estimate: (count: number, total: number) => number,
): string | undefined {
  const liveErrors = shareOf(live.errors, live.responses);
  if (estimate(trial.errors, trial.responses) > liveErrors + maxErrorPoints / 100) {
    return `${String(trial.errors)} of ${String(trial.responses)} responses were server errors (${percent(shareOf(trial.errors, trial.responses))}), against ${percent(liveErrors)} for the last good revision`;
  }
  const unanswered = unansweredOf(trial);
  if (estimate(unanswered, trial.requests) > shareOf(unansweredOf(live), live.requests) + UNANSWERED_MARGIN) {
    return `${String(unanswered)} of ${String(trial.requests)} requests have no response`;
  }
  if (maxLatencyRatio === undefined || live.latencyP95Ms === undefined) {
    return undefined;
  }
  const limitMs = Math.max(live.latencyP95Ms * maxLatencyRatio, live.latencyP95Ms + LATENCY_FLOOR_MS);
  return estimate(...trial.slowerThan(limitMs)) > SLOW_SHARE
    ? `the p95 latency is ${String(trial.latencyP95Ms)} ms, against ${String(live.latencyP95Ms)} ms for the last good revision`
    : undefined;
}

/** Returns why a canary is worse than the last good revision, if chance cannot explain the difference. */
export function abortReasonOf(comparison: Comparison, limits: Limits): string | undefined {
  return excess(comparison, limits, lowerBound);
}

/** Whether a canary has served enough requests, within all limits. Errors are not served requests. */
export function hasPassed(comparison: Comparison, limits: Limits): boolean {
  const { answered, errors } = comparison.trial;
  return answered - errors >= limits.minRequests && excess(comparison, limits, shareOf) === undefined;
}
