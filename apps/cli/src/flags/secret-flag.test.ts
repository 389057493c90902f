import { expect, test } from 'vitest';

import { parseFileFlag } from './parse.ts';

test.each([
  ['pw,type=env,target=DB_PASSWORD', 'env:DB_PASSWORD'],
  ['type=env,source=pw', 'env:pw'],
  ['source=pw,target=env:DB_PASSWORD', 'env:DB_PASSWORD'],
  ['pw,type=mount,target=key', 'key'],
])('--secret %s has the target %s', (text, target) => {
  expect(parseFileFlag(text, '')).toMatchObject({ name: 'pw', file: { name: target } });
});

test.each([
  ['pw,type=variable', 'type must be mount or env'],
  ['pw,type=env,mode=0400', 'mode applies only to files'],
  ['pw,type=env,target=1A', '"1A" is not a valid variable name'],
])('--secret %s is rejected', (text, message) => {
  expect(() => parseFileFlag(text, '')).toThrow(message);
});
