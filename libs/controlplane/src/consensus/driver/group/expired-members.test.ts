import { expect, test } from 'vitest';

import { acceptsExpiredMembers } from './expired-members.ts';

const DAY_MS = 86_400_000;

test.each([
  ['rejects them in a healthy cluster', { hasQuorum: true, wasExpired: false, upMs: 1_000 }, false],
  ['accepts them without a quorum', { hasQuorum: false, wasExpired: false, upMs: DAY_MS }, true],
  [
    'accepts them shortly after starting with an expired certificate',
    { hasQuorum: true, wasExpired: true, upMs: 1_000 },
    true,
  ],
  ['rejects them after the grace period', { hasQuorum: true, wasExpired: true, upMs: DAY_MS }, false],
])('%s', (_what, facts, isAccepted) => {
  expect(acceptsExpiredMembers(facts)).toBe(isAccepted);
});
