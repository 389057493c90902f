import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { revertChange } from './revert.ts';

const spec = (image: string, more: object = {}): object => ({ name: 'web', task: { image, ...more } });

describe('revertChange', () => {
  test('restores the previous value if nothing else changed', () => {
    const change = { before: spec('a:1'), after: spec('a:2', { env: ['A=1'] }) };
    expect(revertChange(change, change.after)).toEqual({ value: change.before, kept: [] });
  });

  test('keeps later changes to other fields', () => {
    const change = { before: spec('a:1', { env: ['A=1'] }), after: spec('a:2', { env: ['A=2'] }) };
    const now = { ...spec('a:2', { env: ['A=2', 'B=1'], user: '7' }), mode: 5 };
    expect(revertChange(change, now)).toEqual({
      value: { ...spec('a:1', { env: ['A=1', 'B=1'], user: '7' }), mode: 5 },
      kept: [],
    });
  });

  test('skips fields that were changed again', () => {
    const change = { before: { n: 1, env: ['A=1'] }, after: { n: 2, env: ['A=2'] } };
    expect(revertChange(change, { n: 3, env: ['A=3'] })).toEqual({
      value: { n: 3, env: ['A=3'] },
      kept: ['n', 'env'],
    });
  });

  test('treats a list without named entries as one field', () => {
    const change = { before: { args: ['a'] }, after: { args: ['a', 'b'] } };
    expect(revertChange(change, { args: ['a', 'b'] }).value).toEqual({ args: ['a'] });
    expect(revertChange(change, { args: ['c', 'a', 'b'] })).toEqual({
      value: { args: ['c', 'a', 'b'] },
      kept: ['args'],
    });
  });

  test('removes a list that the change added, but keeps entries added later', () => {
    const change = { before: {}, after: { env: ['A=1'] } };
    expect(revertChange(change, { env: ['A=1'] }).value).toEqual({});
    expect(revertChange(change, { env: ['A=1', 'B=1'] }).value).toEqual({ env: ['B=1'] });
  });
});

test('an immediate revert restores the previous value for any change', () => {
  const value = fc.dictionary(
    fc.constantFrom('a', 'b', 'c'),
    fc.oneof(
      fc.nat(2),
      fc.array(fc.nat(2), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom('x'), fc.nat(2)),
    ),
  );
  fc.assert(
    fc.property(value, value, (before, after) => {
      expect(revertChange({ before, after }, after)).toEqual({ value: before, kept: [] });
    }),
  );
});
