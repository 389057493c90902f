import { expect, test } from 'vitest';

import { divergedName, isReplicated, type FormerPrimary } from './divergence.ts';

const replicated = { current: { name: 'n', version: 7 }, behind: { name: 'm', version: 5 } };
const promotion = { transferId: 't', stateAtMs: 0, atMs: 0, version: 9, sequence: 1, fromNodeId: 'source' };

test.each<[string, Partial<FormerPrimary>, boolean]>([
  ['a switchover without later writes', { reasons: ['moved'] }, true],
  ['a switchover with later writes', { reasons: ['moved'], version: 8 }, false],
  ['a promotion that never ran', { reasons: ['incomplete'], version: 9, promotion }, true],
  ['a failover to a current standby', { successorId: 'current' }, true],
  ['a failover to a standby that was behind', { successorId: 'behind' }, false],
  ['a promotion and a failover to its source', { version: 9, promotion, successorId: 'source' }, true],
  ['a promotion and a failover to another standby', { version: 9, promotion, successorId: 'behind' }, false],
  ['the selection of unrelated data', {}, false],
  ['the selection of unrelated data after a promotion', { version: 9, promotion }, false],
  ['a replacement of one of the volumes', { reasons: ['moved', 'replaced'] }, false],
])('whether another node has the files after %s', (_title, change, expected) => {
  const former = { replicated, version: 7, reasons: ['replaced' as const], successorId: undefined };
  expect(isReplicated({ ...former, ...change })).toBe(expected);
});

test('the name of a diverged copy is a free volume name', () => {
  const atMs = Date.UTC(2027, 0, 4, 15, 30);
  expect(divergedName({ name: '/srv/my shop/data' }, atMs, () => false)).toBe(
    'srv-my-shop-data.diverged-20270104-153000',
  );
  expect(divergedName({ name: 'db' }, atMs, (name) => name.endsWith('000'))).toBe(
    'db.diverged-20270104-153000-2',
  );
  expect(divergedName({ name: 'x'.repeat(255) }, atMs, () => false).length).toBeLessThan(255);
});

test.each([
  [{ name: '/srv/data', project: 'team' }, 'team--srv-data.'],
  [{ name: 'team--db', project: 'team' }, 'team--db.'],
  [{ name: `team--${'x'.repeat(249)}`, project: 'team' }, 'team--xxx'],
  [{ name: '/team--data' }, 'team-data.'],
])('a diverged copy stays in its project (%#)', (copy, start) => {
  expect(divergedName(copy, 0, () => false).slice(0, start.length)).toBe(start);
});
