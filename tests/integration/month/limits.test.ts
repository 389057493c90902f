import { expect, test } from 'vitest';

import { excesses } from './limits.ts';

test('a figure may grow only within its allowance, and a daemon must not restart', () => {
  const before = new Map([
    ['routes', 10],
    ['links', 10],
    ['store: session', 1],
    ['h1 swarmd PID', 9],
  ]);
  const after = new Map([
    ['routes', 11],
    ['links', 9],
    ['store: session', 50],
    ['h1 swarmd PID', 8],
    ['run/new, files', 1],
  ]);
  expect(excesses(before, after, 4)).toEqual([
    'routes: 10 before, 11 after, limit 10',
    'h1 swarmd PID: 9 before, 8 after, limit 9',
    'run/new, files: 0 before, 1 after, limit 0',
  ]);
});
