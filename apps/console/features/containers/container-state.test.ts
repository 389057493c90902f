import { expect, test } from 'vitest';

import { chooseList, containerState, isUp, kindOf, splitName } from './container-state.ts';

const running = { state: 'running', exitCode: 0, isOomKilled: false } as const;
const exited = { ...running, state: 'exited' } as const;

test.each([
  [running, 'ok', 'container.running'],
  [{ ...running, health: 'starting' }, 'go', 'container.checking'],
  [{ ...running, health: 'unhealthy' }, 'bad', 'container.unhealthy'],
  [{ ...running, state: 'created' }, 'wait', 'container.created'],
  [{ ...running, state: 'created', error: 'no such program' }, 'bad', 'container.startFailed'],
  [exited, 'off', 'container.completed'],
  [{ ...exited, exitCode: 143 }, 'off', 'container.stopped'],
  [{ ...exited, exitCode: 137, isOomKilled: true }, 'bad', 'container.outOfMemory'],
  [{ ...exited, exitCode: 1 }, 'bad', 'container.failed'],
] as const)('%o is %s: %s', (container, family, label) => {
  expect(containerState(container)).toMatchObject({ family, label });
});

test('only a running or paused container is up', () => {
  expect(
    [running, { state: 'paused' }, exited, { state: 'created' }].map((one) => isUp(one as never)),
  ).toEqual([true, true, false, false]);
});

test("a task's container has the kind task even if it has a Compose project", () => {
  const task = { id: 't', serviceId: 's', serviceName: 'web' };
  const compose = { project: 'shop', service: 'web' };
  expect([kindOf({ task, compose }), kindOf({ compose }), kindOf({})]).toEqual([
    'task',
    'compose',
    'standalone',
  ]);
});

test("only a task's ID is split off a container name", () => {
  const task = { id: 'x7k', serviceId: 's', serviceName: 'web' };
  expect(splitName({ name: 'web.1.x7k', task })).toEqual(['web.1', '.x7k']);
  expect(splitName({ name: 'renamed.1', task })).toEqual(['renamed.1', '']);
  expect(splitName({ name: 'web.1.x7k' })).toEqual(['web.1.x7k', '']);
});

test('the list omits exited task containers unless they are requested or nothing else matches', () => {
  const task = { id: 't', serviceId: 's', serviceName: 'web' };
  const [running, exited] = [
    { task, state: 'running' },
    { task, state: 'exited' },
  ] as const;
  const listOf = (...shown: (typeof running | typeof exited)[]) => ({ shown });
  const [all, current] = [listOf(running, exited), listOf(running)];
  expect(chooseList(all, current, false)).toEqual({ list: current, count: 1 });
  expect(chooseList(all, current, true)).toEqual({ list: all, count: 1 });
  expect(chooseList(listOf(exited), listOf(), false)).toEqual({ list: listOf(exited), count: 0 });
});
