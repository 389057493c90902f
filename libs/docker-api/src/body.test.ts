import { expect, test } from 'vitest';

import { compact } from './body.ts';

test('compact drops undefined at any depth, and keeps labels of any name', () => {
  const labels: unknown = JSON.parse('{"__proto__":"a","b":""}');
  const list = [{ a: 1 }];
  const whole = compact({ spec: { labels, gone: undefined }, list, none: null, gone: undefined });
  expect(JSON.stringify(whole)).toBe(
    '{"spec":{"labels":{"__proto__":"a","b":""}},"list":[{"a":1}],"none":null}',
  );
  expect(Object.keys(whole)).toEqual(['spec', 'list', 'none']);
  expect(Object.keys(whole.spec)).toEqual(['labels']);
  // A value without undefined properties is not copied.
  expect(whole.list).toBe(list);
});
