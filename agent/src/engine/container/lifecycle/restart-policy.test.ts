import { describe, expect, test } from 'vitest';

import { decideRestart, startsWithEngine } from './restart-policy.ts';

describe('restart policies', () => {
  const base = { exitCode: 1, isStoppedByUser: false, restartCount: 0, ranForMs: 100, lastBackoffMs: 0 };

  test.each([
    ['no', {}, undefined],
    ['always', {}, 100],
    ['always', { lastBackoffMs: 100 }, 200],
    ['always', { lastBackoffMs: 50_000 }, 60_000],
    ['always', { lastBackoffMs: 50_000, ranForMs: 20_000 }, 100],
    ['always', { isStoppedByUser: true }, undefined],
    ['on-failure', { exitCode: 0 }, undefined],
    ['on-failure', {}, 100],
    ['on-failure', { restartCount: 3 }, undefined],
  ] as const)('%s %j', (name, more, backoffMs) => {
    const decided = decideRestart({ ...base, policy: { name, maximumRetryCount: 3 }, ...more });
    expect(decided?.backoffMs).toBe(backoffMs);
  });

  test('decides which containers start with the engine', () => {
    const stopped = { wasUp: false, exitCode: 0, isStoppedByUser: true, restartCount: 0 };
    expect(startsWithEngine({ ...stopped, policy: { name: 'always' } })).toBe(true);
    expect(startsWithEngine({ ...stopped, policy: { name: 'unless-stopped' } })).toBe(false);
    const interrupted = { ...stopped, wasUp: true, isStoppedByUser: false };
    expect(startsWithEngine({ ...interrupted, policy: { name: 'unless-stopped' } })).toBe(true);
    const onFailure = { name: 'on-failure', maximumRetryCount: 2 } as const;
    expect(startsWithEngine({ ...interrupted, policy: onFailure })).toBe(false);
    expect(startsWithEngine({ ...interrupted, policy: onFailure, exitCode: 255 })).toBe(true);
    expect(startsWithEngine({ ...interrupted, policy: onFailure, exitCode: 255, restartCount: 2 })).toBe(
      false,
    );
    expect(startsWithEngine({ ...interrupted, policy: onFailure, exitCode: 255, wasUp: false })).toBe(false);
  });
});
