import { expect, test } from 'vitest';

import { EMPTY_HISTOGRAM, LATENCY_BOUNDS_MS, type TrafficCounts } from '@skep/wire';

import { TrafficWindow } from './traffic-window.ts';

/** `timed` responses took between 50 and 75 ms. */
function report(responses: number, timed = responses): { live: TrafficCounts; trial: TrafficCounts } {
  const latency = EMPTY_HISTOGRAM.map((_, bucket) => (LATENCY_BOUNDS_MS[bucket] === 75 ? timed : 0));
  const trial = { requests: 10, responses, errors: 1, latency };
  return { live: { ...trial, requests: 100 }, trial };
}

test.each([
  [7000, 20],
  [11_000, 10],
  [16_000, 0],
])('at %i ms, the step has all requests, and %i are recent', (atMs, recentRequests) => {
  const window = new TrafficWindow(1000);
  window.record(report(10), 2000);
  window.record(report(10), 6500);
  expect(window.read(atMs)).toMatchObject({
    step: { live: { requests: 200 }, trial: { requests: 20, errors: 2 } },
    recent: { trial: { requests: recentRequests } },
    observedMs: atMs - 1000,
  });
});

test.each([
  ['a stream that has only its headers', 0, 4],
  ['a refused connection', 4, 0],
])('%s counts as answered', (_, responses, timed) => {
  const window = new TrafficWindow(0);
  window.record(report(responses, timed), 0);
  expect(window.read(0).step.trial.answered).toBe(4);
});

test('a response counts as slower only if its complete bucket is', () => {
  const window = new TrafficWindow(0);
  window.record(report(8), 0);
  const { slowerThan } = window.read(0).step.trial;
  expect([slowerThan(50), slowerThan(60)]).toEqual([
    [8, 8],
    [0, 8],
  ]);
});
