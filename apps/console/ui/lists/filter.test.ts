import { expect, test } from 'vitest';

import { countFieldValues } from './chips.ts';
import { matchesFilter, parseFilter } from './filter.ts';

const fields = {
  name: 'shop_web',
  image: 'registry.example.net/shop/web:8.2',
  state: ['Healthy', 'healthy'],
  label: ['tier=web', 'team=shop'],
};

test.each([
  ['', true],
  ['WEB', true],
  ['api', false],
  ['state:healthy', true],
  ['state:attention', false],
  ['-state:attention', true],
  ['-web', false],
  ['name:shop state:healthy', true],
  ['name:shop state:attention', false],
  ['image:web:8.2', true],
  ['label:tier=web', true],
  ['"shop web"', false],
  ['name="shop_w"', true],
  ['nothing:there', false],
  ['"unclosed', false],
  ['state:attention,healthy', true],
  ['-state:attention,healthy', false],
  ['state:attention,', false],
  ['state:', true],
  ['-state:', true],
  ['name:"shop_web,api"', false],
  ['label.tier=web', true],
  ['label.tier=shop', false],
  ['label.team:sh', true],
])('%s', (text, isMatch) => {
  expect(matchesFilter(parseFilter(text), fields)).toBe(isMatch);
});

test('a complete value matches exactly, and a partial one as a substring', () => {
  const names = countFieldValues([{ node: 'worker-1' }, { node: 'worker-10' }], ['node']);
  const matches = (text: string, node: string) => matchesFilter(parseFilter(text), { node }, names);
  expect(matches('node:worker-1', 'worker-1')).toBe(true);
  expect(matches('node:Worker-1', 'worker-10')).toBe(false);
  expect(matches('-node:worker-1', 'worker-10')).toBe(true);
  expect(matches('node:worker', 'worker-10')).toBe(true);
  expect(matches('worker-1', 'worker-10')).toBe(true);
});

test.each([
  ['state:ok,go,BAD', ['healthy', 'progressing', 'attention']],
  ['-state:wait,warn,off', ['waiting', 'warning', 'inactive']],
  ['kind:plain', ['standalone']],
  ['name:go', ['go']],
  ['bad', ['bad']],
])('%s from a saved link selects %j', (text, values) => {
  expect(parseFilter(text)[0]?.values).toEqual(values);
});

test('parses any text', () => {
  expect(parseFilter('-- :: "" -"a b" k:')).toBeInstanceOf(Array);
});
