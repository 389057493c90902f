import { setImmediate as nextTurn } from 'node:timers/promises';

import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';

import { EngineFixture } from '../../testing/engine-fixture.ts';
import { processesWith } from '../../testing/leftovers.ts';
import { ContainerLifecycle } from './container-lifecycle.ts';

const none = { image: 'busybox', network: { mode: 'none' }, stopTimeoutSeconds: 0 } as const;
const sleeper = { ...none, cmd: ['sleep', '1000'] } as const;

let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
});

afterEach(() => {
  vi.restoreAllMocks();
});

afterAll(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

const statusOf = async (id: string) => (await fixture.engine.containers.inspect(id)).state.status;

/** Returns a container whose process is being created, on request. */
async function beingStarted(): Promise<{ id: string; started?: Promise<unknown> }> {
  const { id } = await fixture.engine.containers.create(sleeper);
  const started = fixture.engine.containers.start(id);
  await nextTurn();
  expect(await statusOf(id)).toBe('created');
  return { id, started };
}

/** Returns a container whose second process is being created, by its restart policy. */
async function beingRestarted(): Promise<{ id: string; started?: Promise<unknown> }> {
  const due = Promise.withResolvers();
  const spy = vi.spyOn(ContainerLifecycle.prototype, 'scheduleRestart');
  spy.mockImplementation(function (this: ContainerLifecycle, entry, backoffMs) {
    spy.mockRestore();
    this.scheduleRestart(entry, backoffMs);
    // Timers of equal length fire in order.
    setTimeout(due.resolve, backoffMs);
  });
  const id = await fixture.start({
    ...none,
    cmd: ['sh', '-c', 'test -e /ran && exec sleep 1000; touch /ran'],
    restartPolicy: { name: 'always' },
  });
  await due.promise;
  expect(await statusOf(id)).toBe('restarting');
  return { id };
}

describe.each([
  ['a start', beingStarted],
  ['a restart by the policy', beingRestarted],
])('during %s', (_title, begin) => {
  test.each(['stop', 'kill'] as const)('%s ends the new process', async (verb) => {
    const { id, started } = await begin();
    await Promise.all([fixture.engine.containers[verb](id), started]);
    expect(await fixture.engine.containers.inspect(id)).toMatchObject({
      state: { status: 'exited', exitCode: 137 },
    });
    await fixture.remove(id);
  });

  test('a signal that does not terminate reaches the new process', async () => {
    const { id, started } = await begin();
    await Promise.all([fixture.engine.containers.kill(id, 'SIGWINCH'), started]);
    expect(await statusOf(id)).toBe('running');
    await fixture.remove(id);
  });

  test('a forced removal ends the new process first, and reports its exit', async () => {
    const { id, started } = await begin();
    const removed = fixture.engine.containers.wait(id, 'removed');
    await Promise.all([fixture.remove(id), started]);
    expect(await removed).toMatchObject({ exitCode: 137 });
    await expect.poll(() => processesWith(id), { timeout: 20_000 }).toEqual([]);
  });

  test('a removal without force is rejected', async () => {
    const { id, started } = await begin();
    await expect(fixture.engine.containers.remove(id)).rejects.toThrow('stop the container before removing');
    await started;
    await fixture.remove(id);
  });

  test('a prune keeps the container, and removes the others', async () => {
    const { containers } = fixture.engine;
    const other = await containers.create(sleeper);
    const { id, started } = await begin();
    expect((await containers.prune()).ids).toEqual([other.id]);
    await started;
    await fixture.remove(id);
  });
});

test('a start during a removal finds no container', async () => {
  const { containers } = fixture.engine;
  const { id } = await containers.create(sleeper);
  const [, started] = await Promise.allSettled([containers.remove(id), containers.start(id)]);
  expect(started).toMatchObject({ reason: { code: 'not_found', message: `No such container: ${id}` } });
});
