import { expect, test } from 'vitest';

import { aNode, aService, aTask } from '../../testing/objects.ts';
import { applyOldEntry, migrate, oldStore } from '../../testing/previous-release.ts';

const DATA = { type: 'volume', source: 'data', target: '/data' };
const RUNNING = {
  desiredState: 'running',
  status: { state: 'running', atMs: 1, message: '' },
  startedAtMs: 1,
};
const ENDED = { ...RUNNING, desiredState: 'shutdown', status: { ...RUNNING.status, state: 'failed' } };
const LOST = { ...RUNNING, desiredState: 'shutdown' };
const NEVER_RAN = { desiredState: 'shutdown', status: { ...RUNNING.status, state: 'rejected' } };

type OldTask = [nodeId: string, slot: number, state: object];

const service = aService('db');
const copy = (nodeId: string, fields: object = {}) => ({
  id: `${nodeId}/data`,
  name: 'data',
  nodeId,
  nodeName: nodeId,
  ...fields,
});
const users = [{ service: service.spec.name, slot: 1 }];

/** Migrates tasks, oldest first, and returns each bound copy with its slots. */
function bindingsOf(tasks: OldTask[], volume: object[] = [], mount: object = DATA): string[] {
  const store = oldStore({ node: [aNode('a'), aNode('b')], service: [service], volume });
  tasks.forEach(([nodeId, slot, state], index) => {
    const spec = { container: { image: 'db', mounts: [mount] } };
    const o = { ...aTask(`t${String(index)}`, 'db'), nodeId, slot, spec, ...state };
    expect(applyOldEntry(store, [{ op: 'put', k: 'task', o }]).error).toBeUndefined();
  });
  const before = store.view().list('task');
  migrate(store);
  expect(store.view().list('task')).toMatchObject(
    before.map(({ id, desiredState, status }) => ({ id, desiredState, status })),
  );
  return store
    .view()
    .list('volume')
    .flatMap(({ id, users: bound = [] }) => bound.map(({ slot }) => `${id} ${String(slot)}`))
    .sort();
}

test.each<[string, OldTask[], string[]]>([
  [
    'runs',
    [
      ['a', 1, ENDED],
      ['b', 1, RUNNING],
    ],
    ['b/data 1'],
  ],
  [
    'last ran',
    [
      ['b', 1, ENDED],
      ['a', 1, ENDED],
      ['b', 1, NEVER_RAN],
    ],
    ['a/data 1'],
  ],
  [
    'was lost, while another slot runs',
    [
      ['a', 1, RUNNING],
      ['b', 2, LOST],
    ],
    ['a/data 1', 'b/data 2'],
  ],
  ['ran on a node that was removed', [['gone', 1, LOST]], ['gone/data 1']],
  [
    'runs on each node',
    [
      ['a', 0, RUNNING],
      ['b', 0, ENDED],
    ],
    ['a/data 0', 'b/data 0'],
  ],
])('a slot of 0.2.0 is bound where it %s', (_title, tasks, expected) => {
  expect(bindingsOf(tasks)).toEqual(expected);
});

test('a name with a node template is bound on one node', () => {
  const mount = { ...DATA, source: 'data-{{.Node.ID}}' };
  expect(
    bindingsOf(
      [
        ['a', 1, ENDED],
        ['b', 1, ENDED],
      ],
      [],
      mount,
    ),
  ).toEqual(['b/data-b 1']);
});

test('a network volume binds nothing', () => {
  const volume = {
    driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.test', device: ':/data' } },
  };
  expect(bindingsOf([['a', 1, RUNNING]], [], { ...DATA, volume })).toEqual([]);
});

test.each<[string, object, object[], string[]]>([
  ['follows a task that a leader of 0.2.0 has moved', RUNNING, [copy('a', { users })], ['b/data 1']],
  ['outranks a task that has ended', ENDED, [copy('a', { users })], ['a/data 1']],
  ['stays during a recovery', RUNNING, [copy('a', { users, expectedDataId: '' })], ['a/data 1']],
  [
    'never moves to a stale copy',
    RUNNING,
    [copy('a', { users }), copy('b', { stale: { reason: 'moved', sinceMs: 1 } })],
    ['a/data 1'],
  ],
])('a stored binding %s', (_title, state, volumes, expected) => {
  expect(bindingsOf([['b', 1, state]], volumes)).toEqual(expected);
});
