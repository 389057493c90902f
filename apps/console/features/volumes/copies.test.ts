import { expect, test } from 'vitest';

import type { VolumePlacementView, VolumeView } from '@skep/contract';

import { blockingContainers, copyStateName, mergeCopies, restorePoints, type VolumeCopy } from './copies.ts';

const record = (node: string, part: Partial<VolumePlacementView> = {}): VolumePlacementView => ({
  name: 'data',
  type: 'volume',
  node,
  nodeId: node,
  nodeState: 'ready',
  storage: 'local',
  state: 'unused',
  hasData: true,
  users: [],
  ...part,
});
const copy: VolumeCopy = { name: 'data', node: 'a', nodeId: 'a', host: undefined, placement: record('a') };

test('lists each copy once, including those that only the node or only the store knows', () => {
  const host = (name: string) => ({ name, node: 'a', nodeId: 'a', isUnused: false }) as VolumeView;
  const copies = mergeCopies(
    [host('data'), host('anonymous')],
    [record('a', { state: 'stale' }), record('b', { state: 'unavailable' })],
  );
  expect(copies.map((each) => [each.name, each.node, copyStateName(each), each.host !== undefined])).toEqual([
    ['data', 'a', 'stale', true],
    ['anonymous', 'a', 'used', true],
    ['data', 'b', 'unavailable', false],
  ]);
});

test('offers backups from before a move, but not failed ones or those of another replica', () => {
  const backup = (name: string, node: string, error?: string) => ({
    name,
    endedAtMs: 1,
    volumes: [{ name: 'data', node, error }],
  });
  const backups = [backup('4', 'a', 'full'), backup('3', 'replica'), backup('2', 'a'), backup('1', 'former')];
  const others = [record('replica', { state: 'bound' }), record('former', { state: 'stale' })];
  expect(restorePoints(copy, others, backups as never).map((point) => point.backup.name)).toEqual(['2', '1']);
});

test('backups follow the data when two replicas swap nodes, and appear once for two destinations', () => {
  const volumes = [
    { name: 'data', node: 'a', dataId: 'other' },
    { name: 'data', node: 'b', dataId: 'own' },
  ];
  const moved = { ...copy, placement: record('a', { dataId: 'own' }) };
  const backups = [
    { name: '1', volumes },
    { name: '1', volumes },
  ] as never;
  expect(restorePoints(moved, [record('b', { dataId: 'other' })], backups).map(({ node }) => node)).toEqual([
    'b',
  ]);
});

test('an ended task does not prevent a removal, but a stopped standalone container does', () => {
  const users = [{ isRunning: false, taskId: 't' }, { isRunning: true, taskId: 't' }, { isRunning: false }];
  expect(
    users.map((user) => blockingContainers({ ...copy, host: { usedBy: [user] } as VolumeView })),
  ).toEqual([0, 1, 1]);
});
