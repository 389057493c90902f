import { expect, test } from 'vitest';

import { aTraffic, type TrafficSample } from '../../testing/traffic.ts';
import { abortReasonOf, hasPassed } from './canary-analysis.ts';

const LIMITS = { minRequests: 100, maxErrorPoints: 1, maxLatencyRatio: 2 };
const LIVE = { requests: 1000 };

function verdictOf(
  trial: TrafficSample,
  live: TrafficSample,
  limits: Parameters<typeof hasPassed>[1],
): string {
  const comparison = { live: aTraffic(live), trial: aTraffic(trial) };
  return abortReasonOf(comparison, limits) ?? (hasPassed(comparison, limits) ? 'passes' : 'waits');
}

test.each<[string, TrafficSample, TrafficSample, string]>([
  ['enough good responses', { requests: 100 }, LIVE, 'passes'],
  ['too few responses', { requests: 99 }, LIVE, 'waits'],
  ['no traffic', { requests: 0 }, { requests: 0 }, 'waits'],
  ['four errors', { requests: 4, errors: 4 }, LIVE, 'waits'],
  ['five errors', { requests: 5, errors: 5 }, LIVE, '5 of 5 responses were server errors (100%), against 0%'],
  ['an error rate that chance can explain', { requests: 300, errors: 6 }, LIVE, 'waits'],
  ['the same rate in many requests', { requests: 10_000, errors: 200 }, LIVE, 'server errors (2%)'],
  ['the error rate of the live revision', { requests: 200, errors: 40 }, { ...LIVE, errors: 200 }, 'passes'],
  ['only errors, like the live revision', { requests: 500, errors: 500 }, { ...LIVE, errors: 1000 }, 'waits'],
  ['requests that hang', { requests: 20, unanswered: 20 }, LIVE, '20 of 20 requests have no response'],
  ['some requests in progress', { requests: 120, unanswered: 10 }, LIVE, 'passes'],
  ['slow responses', { requests: 20, latencyMs: 500 }, LIVE, 'the p95 latency is 500 ms, against 10 ms'],
  ['a high ratio of low latencies', { requests: 100, latencyMs: 25 }, LIVE, 'passes'],
  ['no latency to compare with', { requests: 100, latencyMs: 500 }, { requests: 0 }, 'passes'],
])('a canary with %s', (_, trial, live, verdict) => {
  expect(verdictOf(trial, live, LIMITS)).toContain(verdict);
});

test('latency is ignored without a limit', () => {
  const limits = { ...LIMITS, maxLatencyRatio: undefined };
  expect(verdictOf({ requests: 100, latencyMs: 500 }, LIVE, limits)).toBe('passes');
});
