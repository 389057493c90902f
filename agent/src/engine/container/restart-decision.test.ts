import { describe, expect, test } from 'vitest';

import { decideRestart, startsWithEngine } from './restart-decision.ts';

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
    const ended = { wasUp: false, exitCode: 0, isStoppedByUser: true, restartCount: 0 };
    expect(startsWithEngine({ ...ended, policy: { name: 'always' } })).toBe(true);
    expect(startsWithEngine({ ...ended, policy: { name: 'unless-stopped' } })).toBe(false);
    const cutOff = { ...ended, wasUp: true, isStoppedByUser: false };
    expect(startsWithEngine({ ...cutOff, policy: { name: 'unless-stopped' } })).toBe(true);
    const onFailure = { name: 'on-failure', maximumRetryCount: 2 } as const;
    expect(startsWithEngine({ ...cutOff, policy: onFailure })).toBe(false);
    expect(startsWithEngine({ ...cutOff, policy: onFailure, exitCode: 255 })).toBe(true);
    expect(startsWithEngine({ ...cutOff, policy: onFailure, exitCode: 255, restartCount: 2 })).toBe(false);
    expect(startsWithEngine({ ...cutOff, policy: onFailure, exitCode: 255, wasUp: false })).toBe(false);
  });
});
