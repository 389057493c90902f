import { expect, test } from 'vitest';

import { readQuery } from './palette-query.ts';

test('a first character asks for one sort of entries', () => {
  expect(readQuery('> scale web')).toEqual({ text: 'scale web', sort: 'action' });
  expect(readQuery(' @worker')).toEqual({ text: 'worker', sort: 'node' });
  expect(readQuery('#')).toEqual({ text: '', sort: 'service' });
});

test('anywhere else it is a letter like others', () => {
  expect(readQuery('web#1')).toEqual({ text: 'web#1', sort: undefined });
});
