import { expect, test } from 'vitest';

import { FIELD_NAMES, parseField, textOf, withEdits } from './quota-form.ts';

const QUOTA = {
  nanoCpus: 1.5e9,
  memoryBytes: 1536 * 2 ** 20,
  tasks: 0,
  registries: ['docker.io', 'local'],
  signingKeys: ['-----BEGIN A', '-----BEGIN B'],
  builds: { timeoutMs: 90_500 },
};

test('the text of each field parses to its original value', () => {
  const edits = Object.fromEntries(FIELD_NAMES.map((field) => [field, textOf(QUOTA, field)]));
  expect(withEdits({}, edits)).toStrictEqual(QUOTA);
});

test('an empty text removes a limit, and an untouched empty allowlist stays', () => {
  const quota = { portRanges: [], builds: { concurrent: 1 } };
  expect(withEdits(quota, { builds: ' ', cpus: '0,5' })).toStrictEqual({ portRanges: [], nanoCpus: 5e8 });
});

test('an invalid amount is not treated as unlimited', () => {
  expect([parseField('tasks', '1.5'), parseField('memory', 'much'), parseField('cpus', '-1')]).toEqual([
    NaN,
    NaN,
    NaN,
  ]);
});
