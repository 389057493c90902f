import { expect, test } from 'vitest';

import { acceptsExpiredMembers } from './expired-members.ts';

const DAY_MS = 86_400_000;

test.each([
  ['a cluster at work', { hasQuorum: true, wasExpired: false, upMs: 1_000 }, false],
  [
    'nobody leads: the others may have been off for long',
    { hasQuorum: false, wasExpired: false, upMs: DAY_MS },
    true,
  ],
  [
    'the first of them lead, the rest is still to renew',
    { hasQuorum: true, wasExpired: true, upMs: 1_000 },
    true,
  ],
  ['long after such a return', { hasQuorum: true, wasExpired: true, upMs: DAY_MS }, false],
])('%s', (_what, facts, isAccepted) => {
  expect(acceptsExpiredMembers(facts)).toBe(isAccepted);
});
