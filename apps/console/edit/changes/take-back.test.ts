import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { takeBack } from './take-back.ts';

const spec = (image: string, more: object = {}): object => ({ name: 'web', task: { image, ...more } });

describe('a change is taken back', () => {
  test('where nothing else happened, to what was there', () => {
    const change = { before: spec('a:1'), after: spec('a:2', { env: ['A=1'] }) };
    expect(takeBack(change, change.after)).toEqual({ value: change.before, kept: [] });
  });

  test('without what others changed since', () => {
    const change = { before: spec('a:1', { env: ['A=1'] }), after: spec('a:2', { env: ['A=2'] }) };
    const now = { ...spec('a:2', { env: ['A=2', 'B=1'], user: '7' }), mode: 5 };
    expect(takeBack(change, now)).toEqual({
      value: { ...spec('a:1', { env: ['A=1', 'B=1'], user: '7' }), mode: 5 },
      kept: [],
    });
  });

  test('but for what was changed again', () => {
    const change = { before: { n: 1, env: ['A=1'] }, after: { n: 2, env: ['A=2'] } };
    expect(takeBack(change, { n: 3, env: ['A=3'] })).toEqual({
      value: { n: 3, env: ['A=3'] },
      kept: ['n', 'env'],
    });
  });

  test('and a list without names is one field', () => {
    const change = { before: { args: ['a'] }, after: { args: ['a', 'b'] } };
    expect(takeBack(change, { args: ['a', 'b'] }).value).toEqual({ args: ['a'] });
    expect(takeBack(change, { args: ['c', 'a', 'b'] })).toEqual({
      value: { args: ['c', 'a', 'b'] },
      kept: ['args'],
    });
  });

  test('and a list that the change brought goes, but for what others added', () => {
    const change = { before: {}, after: { env: ['A=1'] } };
    expect(takeBack(change, { env: ['A=1'] }).value).toEqual({});
    expect(takeBack(change, { env: ['A=1', 'B=1'] }).value).toEqual({ env: ['B=1'] });
  });
});

test('taken back at once, any change leaves what was before it', () => {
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
      expect(takeBack({ before, after }, after)).toEqual({ value: before, kept: [] });
    }),
  );
});
