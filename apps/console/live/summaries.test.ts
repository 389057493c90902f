import { expect, test } from 'vitest';

import { indexHealth } from './health.ts';
import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';
import { nodeLookup, summariesOf } from './summaries.ts';

const services = ['a', 'b'].map(
  (id) =>
    ({
      id,
      version: 1,
      specVersion: 1,
      createdAtMs: 1,
      updatedAtMs: 1,
      spec: { name: id, mode: { type: 'replicated', replicas: 1 }, task: { container: { image: 'nginx' } } },
    }) as unknown as ServiceRow,
);

function task(serviceId: string, state: string): TaskRow {
  return {
    id: `${serviceId}1`,
    serviceId,
    serviceName: serviceId,
    slot: 1,
    desiredState: 'running',
    createdAtMs: 1,
    status: { state, atMs: 1, message: '' },
  } as unknown as TaskRow;
}

interface TasksByService {
  readonly a: readonly TaskRow[];
  readonly b: readonly TaskRow[];
}

const health = indexHealth({ status: 'current', findings: [], checks: [] });

const inputsOf = (tasks: TasksByService, nodes: readonly NodeRow[] = []) => ({
  health,
  services,
  tasks: [...tasks.a, ...tasks.b],
  tasksOf: (id: string) => (id === 'a' ? tasks.a : tasks.b),
  nodes,
});

test("keeps a summary's identity until its service changes", () => {
  const tasks = { a: [task('a', 'running')], b: [task('b', 'running')] };
  const before = summariesOf(inputsOf(tasks), 100_000);
  expect(before.map(({ summary }) => summary.healthy)).toEqual([1, 1]);

  const changed = { ...tasks, a: [task('a', 'starting')] };
  const after = summariesOf(inputsOf(changed), 100_000);
  expect(after[0]?.summary.healthy).toBe(0);
  expect(after[1]).toBe(before[1]);

  const without = summariesOf(inputsOf({ ...changed, b: [] }), 100_000);
  expect(without[0]).toBe(after[0]);
  expect(without[1]?.summary.healthy).toBe(0);
});

test('recomputes only unhealthy services as time passes', () => {
  const tasks = { a: [task('a', 'starting')], b: [task('b', 'running')] };
  const before = summariesOf(inputsOf(tasks), 100_000);
  const later = summariesOf(inputsOf(tasks), 105_000);
  // Grace periods and crash loops expire without a state change.
  expect(later[0]).not.toBe(before[0]);
  expect(later[1]).toBe(before[1]);
});

test('recomputes the services that have tasks on a changed node', () => {
  const node = (id: string, state = 'ready') => ({ id, status: { state } }) as unknown as NodeRow;
  const tasks = {
    a: [{ ...task('a', 'running'), nodeId: 'n1' }],
    b: [{ ...task('b', 'running'), nodeId: 'n2' }],
  };
  const before = summariesOf(inputsOf(tasks, [node('n1'), node('n2')]), 100_000);
  const unchanged = node('n2');
  const after = summariesOf(inputsOf(tasks, [node('n1', 'down'), unchanged]), 100_000);
  expect(before[0]?.summary.healthy).toBe(1);
  expect(after[0]?.summary.healthy).toBe(0);
  const last = summariesOf(inputsOf(tasks, [node('n1', 'down'), unchanged]), 100_000);
  expect(last[1]).toBe(after[1]);
});

test("keeps the list's identity while no summary changes", () => {
  const tasks = { a: [task('a', 'running')], b: [task('b', 'running')] };
  const before = summariesOf(inputsOf(tasks), 100_000);
  expect(summariesOf(inputsOf(tasks), 105_000)).toBe(before);
  expect(summariesOf(inputsOf({ ...tasks, a: [task('a', 'running')] }), 105_000)).not.toBe(before);
});

test("keeps the lookup function's identity until a node changes", () => {
  const nodes = [{ id: 'n' } as unknown as NodeRow];
  expect(nodeLookup(nodes)).toBe(nodeLookup(nodes));
  expect(nodeLookup([...nodes])).not.toBe(nodeLookup(nodes));
  expect(nodeLookup(nodes)('n')).toBe(nodes[0]);
});
