import { expect, test } from 'vitest';

import type { UpgradeView } from '@skep/contract';

import type { NodeRow } from '../../live/rows.ts';
import { nodeUpgradeRows, versionsOf } from './upgrade-state.ts';

const node = (id: string, version: string) =>
  ({
    id,
    spec: { name: id, role: 'worker', availability: 'active' },
    status: { state: 'ready', addr: '' },
    description: { engine: { version } },
  }) as unknown as NodeRow;

const upgrade = (part: Partial<UpgradeView>) =>
  ({ state: 'running', nodes: [], skipped: [], ...part }) as unknown as UpgradeView;
const step = (nodeId: string, part: object) => ({
  nodeId,
  name: nodeId,
  version: '1',
  targetVersion: '2',
  step: 'ready',
  sinceMs: 5,
  ...part,
});

const nodes = [node('c', '1'), node('b', '2'), node('a', '1')];

test("lists the upgrade's nodes in order with their steps, then the skipped nodes", () => {
  const running = upgrade({
    nodes: [step('b', { step: 'done' }), step('c', { failure: 'no room' })] as never,
    skipped: [{ nodeId: 'a', name: 'a', reason: 'it is down' }],
  });
  expect(
    nodeUpgradeRows(nodes, running).map(({ id, version, targetVersion, state, reason }) => [
      id,
      version,
      targetVersion,
      state.label,
      reason,
    ]),
  ).toEqual([
    ['b', '2', undefined, 'upgrade.done', undefined],
    ['c', '1', '2', 'upgrade.failed', undefined],
    ['a', '1', undefined, 'upgrade.skipped', 'it is down'],
  ]);
});

test('a finished upgrade does not affect the node states', () => {
  const over = upgrade({ state: 'cancelled', nodes: [step('c', {})] as never });
  expect(nodeUpgradeRows(nodes, over).map(({ id, state }) => [id, state.family])).toEqual([
    ['a', 'ok'],
    ['b', 'ok'],
    ['c', 'ok'],
  ]);
});

test('counts versions, most common first', () => {
  expect(versionsOf(nodes)).toEqual([
    { version: '1', count: 2 },
    { version: '2', count: 1 },
  ]);
});

test.each(['down', 'disconnected', 'unknown'])('does not count the version of a node that is %s', (state) => {
  const lost = { ...node('d', '1'), status: { state } } as NodeRow;
  expect(versionsOf([node('a', '1'), lost])).toEqual([{ version: '1', count: 1 }]);
});
