import { describe, expect, test } from 'vitest';

import { nextHealth } from './health-monitor.ts';

describe('health', () => {
  const probe = (exitCode: number): Parameters<typeof nextHealth>[1] => ({
    startedAtMs: 0,
    finishedAtMs: 1,
    exitCode,
    output: '',
  });
  const starting = { status: 'starting', failingStreak: 0, log: [] } as const;

  test('becomes unhealthy after the configured retries, and ignores failures in the start period', () => {
    const options = { retries: 2, isInStartPeriod: false };
    const once = nextHealth(starting, probe(1), options);
    expect(once).toMatchObject({ status: 'starting', failingStreak: 1 });
    expect(nextHealth(once, probe(1), options)).toMatchObject({ status: 'unhealthy', failingStreak: 2 });
    expect(nextHealth(once, probe(0), options)).toMatchObject({ status: 'healthy', failingStreak: 0 });
    expect(nextHealth(starting, probe(1), { ...options, isInStartPeriod: true })).toMatchObject({
      failingStreak: 0,
    });
  });
});
