import { expect, test } from 'vitest';

import { recommendResources, type DailyUsage, type RecommendationFacts } from './recommendation.ts';

const MIB = 2 ** 20;
const STEPS = 144;

interface Usage {
  readonly cpus?: number;
  readonly memoryMib?: number;
  /** In one step of the day. */
  readonly peakCpus?: number;
  readonly peakMib?: number;
  readonly unknownSteps?: number;
}

function day({ cpus = 0.1, memoryMib = 50, peakCpus, peakMib, unknownSteps = 0 }: Usage): DailyUsage {
  const line = (value: number, peak = value): DailyUsage['cpus'] => {
    const avg = Array.from({ length: STEPS }, (_, at) => (at < unknownSteps ? null : value));
    return { avg, max: avg.map((each, at) => (each !== null && at === STEPS - 1 ? peak : each)) };
  };
  return {
    fromMs: 1,
    untilMs: 2,
    cpus: line(cpus, peakCpus),
    memoryBytes: line(memoryMib * MIB, peakMib === undefined ? undefined : peakMib * MIB),
  };
}

function facts(changes: Partial<RecommendationFacts> = {}): RecommendationFacts {
  return {
    reserved: {},
    limit: {},
    failures: 0,
    killedAtBytes: 0,
    largestNode: { cpus: 8, memoryBytes: 16_384 * MIB },
    ...changes,
  };
}

test('lowers a reservation far above the usage, with headroom for the peak', () => {
  const reserved = { cpus: 2, memoryBytes: 2048 * MIB };
  expect(recommendResources(day({ cpus: 0.2, peakCpus: 1.9, peakMib: 200 }), facts({ reserved }))).toEqual({
    fromMs: 1,
    untilMs: 2,
    cpus: { p95: 0.2, peak: 1.9, reservation: { current: 2, recommended: 0.25 } },
    memoryBytes: {
      p95: 50 * MIB,
      peak: 200 * MIB,
      reservation: { current: 2048 * MIB, recommended: 240 * MIB },
    },
  });
});

test('recommends a reservation for a large service that has none', () => {
  expect(recommendResources(day({ memoryMib: 500 }), facts())).toEqual({
    fromMs: 1,
    untilMs: 2,
    memoryBytes: { p95: 500 * MIB, peak: 500 * MIB, reservation: { recommended: 640 * MIB } },
  });
});

test('recommends nothing for small differences', () => {
  expect(recommendResources(day({}), facts())).toBeUndefined();
  const reserved = { cpus: 1, memoryBytes: 400 * MIB };
  expect(recommendResources(day({ cpus: 0.6, memoryMib: 220 }), facts({ reserved }))).toBeUndefined();
});

test('raises a tight limit, and never lowers one', () => {
  const limit = { cpus: 4, memoryBytes: 256 * MIB };
  const recommendation = recommendResources(
    day({ memoryMib: 100, peakMib: 250 }),
    facts({ limit, reserved: { memoryBytes: 256 * MIB } }),
  );
  expect(recommendation).toEqual({
    fromMs: 1,
    untilMs: 2,
    memoryBytes: { p95: 100 * MIB, peak: 250 * MIB, limit: { current: 256 * MIB, recommended: 384 * MIB } },
  });
});

test('assumes that an OOM-killed task needed its limit', () => {
  const recommendation = recommendResources(
    day({ memoryMib: 100 }),
    facts({
      limit: { memoryBytes: 256 * MIB },
      reserved: { memoryBytes: 256 * MIB },
      killedAtBytes: 256 * MIB,
    }),
  );
  expect(recommendation?.memoryBytes?.limit).toEqual({ current: 256 * MIB, recommended: 384 * MIB });
});

test('recommends nothing more after a recommendation was applied', () => {
  const applied = { limit: { memoryBytes: 384 * MIB }, reserved: { memoryBytes: 320 * MIB } };
  expect(
    recommendResources(day({ peakMib: 250 }), facts({ ...applied, killedAtBytes: 256 * MIB })),
  ).toBeUndefined();
});

test('caps a reservation at the limit and at the largest node', () => {
  const large = day({ cpus: 7.9, memoryMib: 900 });
  expect(recommendResources(large, facts({ limit: { memoryBytes: 1010 * MIB } }))).toMatchObject({
    cpus: { reservation: { recommended: 8 } },
    memoryBytes: { reservation: { recommended: 1010 * MIB } },
  });
});

test('applies no cap before a node has reported its capacity', () => {
  const reserved = { cpus: 4 };
  const largestNode = { cpus: 0, memoryBytes: 0 };
  expect(recommendResources(day({}), facts({ reserved, largestNode }))?.cpus?.reservation?.recommended).toBe(
    0.15,
  );
});

test('recommends nothing for services that are new or fail often', () => {
  const reserved = { memoryBytes: 2048 * MIB };
  expect(recommendResources(day({ unknownSteps: 14 }), facts({ reserved }))).toBeDefined();
  expect(recommendResources(day({ unknownSteps: 15 }), facts({ reserved }))).toBeUndefined();
  expect(recommendResources(day({ unknownSteps: STEPS }), facts({ reserved }))).toBeUndefined();
  expect(recommendResources(day({}), facts({ reserved, failures: 3 }))).toBeDefined();
  expect(recommendResources(day({}), facts({ reserved, failures: 4 }))).toBeUndefined();
});
