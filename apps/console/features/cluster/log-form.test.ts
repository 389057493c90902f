import { expect, test } from 'vitest';

import { formOfLogs, invalidLogFields, logPatch } from './log-form.ts';

const BASE = formOfLogs({
  logDriver: { name: 'json-file', options: { 'max-size': '20m', 'max-file': '5' } },
});

test('the form shows the defaults, which are valid and change nothing', () => {
  expect(BASE).toMatchObject({ options: 'max-size=20m\nmax-file=5', period: '7d', size: '1 GiB' });
  expect([invalidLogFields(BASE), logPatch(BASE, BASE)]).toEqual([[], {}]);
});

test('the patch removes deleted options and has only the changed limits', () => {
  expect(logPatch(BASE, { ...BASE, options: ' tag = a=b \n\nmax-size=1m', period: '12h' })).toEqual({
    logDriver: { name: 'json-file', options: { 'max-file': null, 'max-size': '1m', tag: 'a=b' } },
    logRetention: { periodMs: 12 * 3_600_000 },
  });
});

test('invalid fields are named', () => {
  const form = { ...BASE, options: 'max-size', period: '400d', size: '5k' };
  expect(invalidLogFields(form)).toEqual(['options', 'period', 'size']);
});
