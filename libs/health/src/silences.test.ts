import type { Silence, SilenceMatcher } from '@skep/model';
import { expect, test } from 'vitest';

import { silenceOf } from './silences.ts';

const FINDING = {
  subject: { kind: 'service', id: 's1', name: 'shop_web', stack: 'shop' },
  reason: { code: 'service.down', params: {}, cause: { code: 'run.oom', params: {} } },
} as const;

function silence(match: SilenceMatcher, createdAtMs = 0): Silence {
  return { id: 'a', match, reason: 'test', createdBy: 'ann', createdAtMs, expiresAtMs: createdAtMs + 100 };
}

test.each<[SilenceMatcher, boolean]>([
  [{}, true],
  [{ subject: 's1' }, true],
  [{ subject: 'shop_web', kind: 'service' }, true],
  [{ stack: 'shop', code: 'service.down' }, true],
  [{ code: 'run.oom' }, true],
  [{ subject: 'shop' }, false],
  [{ subject: 'shop_web', kind: 'node' }, false],
  [{ stack: 'blog' }, false],
  [{ stack: 'shop', code: 'node.down' }, false],
])('%j matches: %s', (match, isMatch) => {
  expect(silenceOf(FINDING, [silence(match)], 0) !== undefined).toBe(isMatch);
});

test('returns the silence that expires last, and none that has expired or is from a wrong clock', () => {
  const silences = [silence({}), silence({}, 10), silence({}, 1e12)];
  expect(silenceOf(FINDING, silences, 50)).toBe(silences[1]);
  expect(silenceOf(FINDING, silences, 110)).toBeUndefined();
});
