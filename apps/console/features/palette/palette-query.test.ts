import { expect, test } from 'vitest';

import { readQuery } from './palette-query.ts';

test('a prefix character selects a category', () => {
  expect(readQuery('> scale web')).toEqual({ text: 'scale web', sort: 'action' });
  expect(readQuery(' @worker')).toEqual({ text: 'worker', sort: 'node' });
  expect(readQuery('#')).toEqual({ text: '', sort: 'service' });
});

test('a prefix character elsewhere in the text is literal', () => {
  expect(readQuery('web#1')).toEqual({ text: 'web#1', sort: undefined });
});
