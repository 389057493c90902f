import { expect, test } from 'vitest';

import { containerState, isUp, kindOf } from './container-state.ts';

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
