import { expect, test } from 'vitest';

import { parseQuery } from './palette-query.ts';

test('a prefix character selects a category', () => {
  expect(parseQuery('> scale web')).toEqual({ text: 'scale web', category: 'action' });
  expect(parseQuery(' @worker')).toEqual({ text: 'worker', category: 'node' });
  expect(parseQuery('#')).toEqual({ text: '', category: 'service' });
});

test('a prefix character elsewhere in the text is literal', () => {
  expect(parseQuery('web#1')).toEqual({ text: 'web#1', category: undefined });
});
