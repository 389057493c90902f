import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { EngineFixture, recordEvents } from './testing/engine-fixture.ts';

const MEMORY = { memoryBytes: 32 * 1024 * 1024, memorySwapBytes: 32 * 1024 * 1024 };
const EXCEED_MEMORY = 'dd if=/dev/zero of=/dev/null bs=200M count=1';

let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
});

afterAll(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

describe.each(['crun', 'runc'])('under %s', (runtime) => {
  const sleeper = { image: 'busybox', runtime, network: { mode: 'none' }, cmd: ['sleep', '1000'] } as const;
  const count = async (id: string, seconds: number): Promise<number> =>
    (await fixture.inside(id, 'ps'))
      .split('\n')
      .filter((line) => line.endsWith(` sleep ${String(seconds)}`) && !line.includes('sh -c')).length;

  test('a timeout kills pipes, background jobs, orphans and new sessions, and nothing else', async () => {
    const id = await fixture.start(sleeper);
    const { execs } = fixture.engine;
    await execs.startDetached(await execs.create(id, { cmd: ['sleep', '600'] }));
    const script = '(sleep 500 &); sleep 500 & setsid sleep 500 & echo started; sleep 500 | cat; touch /next';
    const run = execs.run(id, { cmd: ['sh', '-c', script] }, { timeoutMs: 1000 });
    expect(await run).toMatchObject({ isTimedOut: true });
    await until(async () => (await count(id, 500)) === 0, 20_000);
    expect(await count(id, 600)).toBe(1);
    expect(await fixture.inside(id, 'test -e /next || echo absent')).toBe('absent\n');
    expect(await execs.run(id, { cmd: ['sleep', '500'] }, { timeoutMs: 0 })).toMatchObject({
      isTimedOut: true,
    });
    await fixture.remove(id);
  });

  test('a cancelled exec ends with all its processes', async () => {
    const id = await fixture.start(sleeper);
    const { execs } = fixture.engine;
    const execId = await execs.create(id, { cmd: ['sh', '-c', 'sleep 500 & sleep 500 | cat'] });
    const started = await execs.start(execId);
    await until(async () => (await count(id, 500)) === 2, 20_000);
    await execs.hangUp(execId);
    await started.exitCode;
    await until(async () => (await count(id, 500)) === 0, 20_000);
    await fixture.remove(id);
  });

  test('an exec has the OOM score of its container, not that of the engine', async () => {
    const id = await fixture.start({ ...sleeper, resources: { oomScoreAdj: 700 } });
    const { execs } = fixture.engine;
    await execs.startDetached(await execs.create(id, { cmd: ['sleep', '600'] }));
    expect(await fixture.inside(id, 'exec cat /proc/[0-9]*/oom_score_adj')).toBe('700\n'.repeat(3));
    await fixture.remove(id);
  });

  test('each OOM kill of a child is reported at once, also by a new engine, and a later exit is not blamed', async () => {
    const script = `for step in 1 2; do until test -e /$step; do sleep 0.05; done; ${EXCEED_MEMORY}; done; until test -e /3; do sleep 0.05; done`;
    const id = await fixture.start({ ...sleeper, cmd: ['sh', '-c', script], resources: MEMORY });
    const state = async () => (await fixture.engine.containers.inspect(id)).state;
    for (const step of [1, 2]) {
      const { actions } = recordEvents(fixture.engine);
      await fixture.inside(id, `touch /${String(step)}`);
      await until(() => actions().includes('oom'), 30_000);
      await fixture.close();
      await fixture.open();
      expect(await state()).toMatchObject({ status: 'running', isOomKilled: true });
    }
    await fixture.inside(id, 'touch /3');
    expect(await fixture.engine.containers.wait(id)).toMatchObject({
      exitCode: 0,
      isOomKilled: true,
      hasSurvivedOom: true,
    });
    expect(await state()).toMatchObject({ hasSurvivedOom: true });
    await fixture.remove(id);
  });
});
