import { expect, test } from 'vitest';

import { volumeBackup } from './volume-backup.ts';

const location = { name: 'data', node: 'worker-1', nodeId: 'n1' };
const copy = (placement: object = {}, host: object = {}) =>
  ({
    ...location,
    placement: { ...location, dataId: 'd', ...placement },
    host: { labels: {}, ...host },
  }) as never;
const schedule = (part: object = { volumes: 'all' }) => ({ nextAtMs: 99, ...part }) as never;
const backup = (endedAtMs: number, saved: object) =>
  ({ name: String(endedAtMs), endedAtMs, volumes: [{ node: 'worker-1', name: 'data', ...saved }] }) as never;
const backedUp = copy({ lastBackup: { name: '8' } });

test('reports the backup that the managers name, even from before a move', () => {
  const items = [backup(9, {}), backup(8, { node: 'former', dataId: 'd', sizeBytes: 3 }), backup(7, {})];
  expect(volumeBackup(backedUp, { schedule: schedule(), items })).toEqual({
    kind: 'saved',
    atMs: 8,
    sizeBytes: 3,
  });
});

test.each(['data', ''])('reports a later failure of the entry %j', (name) => {
  const items = [backup(9, { name, error: 'the node is down' }), backup(8, {})];
  expect(volumeBackup(backedUp, { schedule: schedule(), items })).toMatchObject({ kind: 'failed', atMs: 9 });
});

test.each([
  ['no schedule', copy(), undefined],
  ['next', copy(), schedule()],
  ['next', copy({ owner: { stack: 'shop' } }), schedule({ stacks: [{ stack: 'shop', nextAtMs: 5 }] })],
  ['excluded', copy(), schedule({ volumes: ['other'] })],
  ['excluded', copy(), schedule({})],
  ['stale', copy({ state: 'stale' }), schedule()],
  ['anonymous', copy({}, { isAnonymous: true }), schedule()],
  ['elsewhere', copy({}, { mountedFrom: 'nfs :/share' }), schedule()],
])('reports the status %s', (kind, target, current) => {
  expect(volumeBackup(target, { schedule: current, items: [] }).kind).toBe(kind);
});
