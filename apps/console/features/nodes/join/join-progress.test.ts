import { expect, test } from 'vitest';

import type { NodeRow } from '../../../live/rows.ts';
import { joinProgressOf, isStuck } from './join-progress.ts';

const node = (state: string, overrides: object = {}, role = 'worker') =>
  ({ spec: { role }, status: { state }, ...overrides }) as unknown as NodeRow;
const described = { description: {} };
const managing = { ...described, manager: { reachability: 'reachable' } };

test.each([
  ['has a certificate only', node('unknown'), [], 'connected'],
  ['has sent its description', node('unknown', described), ['connected'], 'working'],
  ['is ready', node('ready', described), ['connected', 'working'], undefined],
  [
    'is ready but not yet a Raft member',
    node('ready', described, 'manager'),
    ['connected', 'working'],
    'managing',
  ],
  ['is a manager', node('ready', managing, 'manager'), ['connected', 'working', 'managing'], undefined],
])('reports the join progress of a node that %s', (_name, host, done, next) => {
  expect(joinProgressOf(host)).toEqual({ done, next });
});

test('is stuck if no node has joined or a join is incomplete', () => {
  expect(isStuck([])).toBe(true);
  expect(isStuck([node('ready', described), node('unknown')])).toBe(true);
  expect(isStuck([node('ready', described)])).toBe(false);
});
