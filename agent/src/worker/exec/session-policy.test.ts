import { expect, test } from 'vitest';

import {
  EXEC_SESSIONS_MAX,
  EXEC_SESSIONS_PER_USER_MAX,
  mayAttach,
  admitSession,
  type ExecSessionInfo,
} from './session-policy.ts';

const shell = (id: string, owner: string, detachOrder?: number): ExecSessionInfo => ({
  id,
  owner,
  detachOrder,
  target: { taskId: 't1' },
});
const many = (count: number, owner: (index: number) => string): ExecSessionInfo[] =>
  Array.from({ length: count }, (_each, index) => shell(String(index), owner(index)));

test('evicts the oldest detached session at the per-user limit, but never an attached one', () => {
  const own = many(EXEC_SESSIONS_PER_USER_MAX - 1, () => 'ada');
  expect(admitSession(own, 'ada')).toEqual({ type: 'free' });
  const waiting = [
    ...own.slice(2),
    shell('later', 'ada', 8),
    shell('first', 'ada', 3),
    shell('bobs', 'bob', 1),
  ];
  expect(admitSession([...waiting, shell('one', 'ada')], 'ada')).toEqual({ type: 'after', ends: 'first' });
  const inUse = [...own, shell('one', 'ada'), shell('bobs', 'bob', 1)];
  expect(admitSession(inUse, 'ada')).toMatchObject({ type: 'full', reason: expect.stringContaining('20') });
  expect(admitSession(inUse, 'bob')).toEqual({ type: 'free' });
});

test('limits the sessions of a node across users', () => {
  const all = many(EXEC_SESSIONS_MAX, (index) => `p${String(index)}`);
  expect(admitSession(all, 'ada')).toMatchObject({ type: 'full' });
  expect(admitSession([...all.slice(1), shell('left', 'bob', 1)], 'ada')).toEqual({
    type: 'after',
    ends: 'left',
  });
});

test('lets only the owner resume a session, and only through the same target', () => {
  const own = shell('s', 'ada', 1);
  expect(mayAttach(own, { owner: 'ada', target: { taskId: 't1' } })).toBe(true);
  expect(mayAttach(own, { owner: 'bob', target: { taskId: 't1' } })).toBe(false);
  expect(mayAttach(own, { owner: 'ada', target: { taskId: 't2' } })).toBe(false);
  expect(mayAttach(own, { owner: 'ada', target: { container: 't1' } })).toBe(false);
});
