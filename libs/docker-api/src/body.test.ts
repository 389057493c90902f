import { expect, test } from 'vitest';

import { compact } from './body.ts';

test('compact drops undefined at any depth, and keeps labels of any name', () => {
  const labels: unknown = JSON.parse('{"__proto__":"a","b":""}');
  const list = [{ a: 1 }];
  const compacted = compact({ spec: { labels, gone: undefined }, list, none: null, gone: undefined });
  expect(JSON.stringify(compacted)).toBe(
    '{"spec":{"labels":{"__proto__":"a","b":""}},"list":[{"a":1}],"none":null}',
  );
  expect(Object.keys(compacted)).toEqual(['spec', 'list', 'none']);
  expect(Object.keys(compacted.spec)).toEqual(['labels']);
  // A value without undefined properties is not copied.
  expect(compacted.list).toBe(list);
});
