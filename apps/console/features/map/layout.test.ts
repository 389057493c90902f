import { expect, test } from 'vitest';

import type { NodeRow, TaskRow } from '../../live/rows.ts';
import {
  countTasks,
  groupNodes,
  groupUnplaced,
  groupingsOf,
  hasFewTasks,
  isUnplaced,
  reuseIfEqual,
  nextFocusIndex,
} from './layout.ts';

const node = (name: string, role = 'worker', labels: Readonly<Record<string, string>> = {}) =>
  ({ id: `id-${name}`, spec: { name, role, labels } }) as unknown as NodeRow;
const task = (id: string, part: object = {}) =>
  ({ id, desiredState: 'running', status: { state: 'pending' }, ...part }) as unknown as TaskRow;

const names = (by: string, nodes: readonly NodeRow[]) =>
  groupNodes(nodes, by).map((group) => [group.key, group.nodes.map(({ spec }) => spec.name).join(' ')]);

test('groups nodes by role or label in natural order, with unlabeled nodes last', () => {
  const nodes = [
    node('worker-10', 'worker', { zone: 'b' }),
    node('worker-2'),
    node('manager-1', 'manager', { zone: 'a', disk: 'ssd' }),
  ];
  expect(groupingsOf(nodes)).toEqual(['role', 'label.disk', 'label.zone']);
  expect(names('role', nodes)).toEqual([
    ['manager', 'manager-1'],
    ['worker', 'worker-2 worker-10'],
  ]);
  expect(names('label.zone', nodes)).toEqual([
    ['a', 'manager-1'],
    ['b', 'worker-10'],
    [undefined, 'worker-2'],
  ]);
});

test('groups unscheduled tasks by reason, largest group first', () => {
  const tasks = [task('a'), task('b'), task('c')];
  const groups = groupUnplaced(tasks, ({ id }) => (id === 'a' ? 'no gpu' : 'no memory'));
  expect(groups.map(({ reason, tasks: group }) => [reason, group.length])).toEqual([
    ['no memory', 2],
    ['no gpu', 1],
  ]);
  expect(isUnplaced(task('a'))).toBe(true);
  expect(isUnplaced(task('a', { nodeId: 'n' }))).toBe(false);
  expect(isUnplaced(task('a', { desiredState: 'shutdown' }))).toBe(false);
  expect(isUnplaced(task('a', { status: { state: 'failed' } }))).toBe(false);
});

test('keeps the identity of a list whose items are unchanged', () => {
  const tasks = [task('a'), task('b')];
  expect(reuseIfEqual(tasks, [...tasks])).toBe(tasks);
  expect(reuseIfEqual(tasks, tasks.slice(1))).not.toBe(tasks);
});

test.each([
  ['ArrowRight', 0, 1],
  ['ArrowLeft', 0, -1],
  ['ArrowLeft', -1, -1],
  ['ArrowDown', 1, 5],
  ['ArrowDown', -1, 0],
  ['ArrowDown', 8, 9],
  ['ArrowUp', 5, 1],
  ['ArrowUp', 2, -1],
  ['Home', 7, 0],
  ['End', 0, 9],
  ['Enter', 0, undefined],
])('%s moves from tile %i in a grid of ten tiles and four columns to %j', (key, at, expected) => {
  expect(nextFocusIndex(key, at, { count: 10, columns: 4 })).toBe(expected);
});

test('keeps the focus on a node that has no tiles', () => {
  expect(nextFocusIndex('ArrowDown', -1, { count: 0, columns: 1 })).toBe(-1);
  expect(nextFocusIndex('End', -1, { count: 0, columns: 1 })).toBe(-1);
});

test('tiles show names up to 120 desired tasks, counting a global service once per node', () => {
  const modes = [{ type: 'replicated', replicas: 110 }, { type: 'global' }] as const;
  expect(hasFewTasks(modes, 10)).toBe(true);
  expect(hasFewTasks(modes, 11)).toBe(false);
});

test('counts a replaced task on a down node as unknown, not as stopping', () => {
  const replaced = { desiredState: 'shutdown', status: { state: 'running' } };
  const tasks = [
    task('a'),
    task('b', { ...replaced, nodeId: 'ready' }),
    task('c', { ...replaced, nodeId: 'down' }),
  ];
  const nodeOf = ({ nodeId }: TaskRow) => ({ status: { state: nodeId } }) as unknown as NodeRow;
  expect(countTasks(tasks, nodeOf)).toEqual({ tasks: 1, stopping: 1, unknown: 1 });
});
