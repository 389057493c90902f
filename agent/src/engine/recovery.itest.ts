import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { Prng } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import type { ContainerConfig } from './api/container-config.ts';
import { mount, unmount } from './runtime/system-calls.ts';
import { EngineFixture } from './testing/engine-fixture.ts';
import { EngineProcess, type EngineStep } from './testing/engine-process.ts';

const none = { image: 'busybox', network: { mode: 'none' } } as const;
const range = [{ containerId: 0, hostId: 1_000_000, size: 65_536 }];
const ROUNDS = Number(process.env['SKEP_ROUNDS'] ?? testSize({ gate: 7, soak: 28 }));

let fixture: EngineFixture;
let child: EngineProcess | undefined;

function startChild(steps: readonly EngineStep[]): EngineProcess {
  child = new EngineProcess(fixture, steps);
  return child;
}

async function killChild(): Promise<void> {
  await child?.kill();
  child = undefined;
}

/** Waits for conmon's exit file, which appears even when no engine is running. */
async function waitForExitFile(id: string): Promise<void> {
  await until(() => existsSync(join(fixture.root, 'run/engine/exits', id)));
}

/** Returns the settings of a container that runs `script` only after `release()`. */
function held(script: string): Pick<ContainerConfig, 'cmd' | 'mounts'> {
  const source = join(fixture.root, 'signals');
  mkdirSync(source, { recursive: true, mode: 0o755 });
  return {
    cmd: ['sh', '-c', `until [ -e /signals/go ]; do sleep 0.05; done; ${script}`],
    mounts: [{ type: 'bind', source, target: '/signals' }],
  };
}

function release(): void {
  writeFileSync(join(fixture.root, 'signals/go'), '');
}

async function makeContainer(config: Omit<ContainerConfig, 'image'>): Promise<string> {
  const { id } = await fixture.engine.containers.create({ ...none, ...config });
  await fixture.close();
  return id;
}

describe.each([
  ["the host's user namespace", {}],
  ['a private user namespace', { idMap: { uids: range, gids: range } }],
])('recovery of containers with %s', (_name, options) => {
  beforeEach(async () => {
    fixture = await EngineFixture.create(options);
    await fixture.loadBusybox();
  });

  afterEach(async () => {
    await killChild();
    expect(await fixture.destroy()).toEqual([]);
  });

  test('a container outlives its engine and is adopted with its log', async () => {
    const id = await makeContainer({ cmd: ['sh', '-c', 'while :; do echo tick; sleep 0.1; done'] });
    const lines = startChild([{ call: 'containers.start', args: [id] }]);
    expect(await lines.next()).toBe('true');
    await killChild();
    const engine = await fixture.open();
    const { state } = await engine.containers.inspect(id);
    expect(state.status).toBe('running');
    process.kill(state.pid, 0);
    const { output } = await engine.execs.run(id, { cmd: ['echo', 'alive'] });
    expect(output.toString()).toBe('alive\n');
    const before = Date.now();
    for await (const record of engine.containers.logs(id, { follow: true, tail: 0 })) {
      expect(record.data.toString()).toBe('tick\n');
      break;
    }
    expect(Date.now() - before).toBeLessThan(5000);
  });

  test('reports the code and time of an exit that happened while the engine was down', async () => {
    const id = await makeContainer(held('echo bye; exit 42'));
    const lines = startChild([{ call: 'containers.start', args: [id] }]);
    expect(await lines.next()).toBe('true');
    await killChild();
    release();
    await waitForExitFile(id);
    const observedMs = Date.now();
    const engine = await fixture.open();
    const { state } = await engine.containers.inspect(id);
    expect(state).toMatchObject({ status: 'exited', exitCode: 42, pid: 0 });
    // The time of the exit, not of the engine restart.
    expect(state.finishedAtMs).toBeLessThanOrEqual(observedMs);
  });

  test('a container that ran and exited before its start was recorded is reported as exited', async () => {
    const id = await makeContainer(held('exit 42'));
    const database = join(fixture.root, 'data/engine/state.db');
    copyFileSync(database, `${database}.before`);
    const lines = startChild([{ call: 'containers.start', args: [id] }]);
    expect(await lines.next()).toBe('true');
    await killChild();
    release();
    await waitForExitFile(id);
    // As if the engine had been killed before it wrote the record.
    rmSync(`${database}-wal`, { force: true });
    rmSync(`${database}-shm`, { force: true });
    copyFileSync(`${database}.before`, database);
    const { state } = await (await fixture.open()).containers.inspect(id);
    expect(state).toMatchObject({ status: 'exited', exitCode: 42 });
    expect(state.startedAtMs).toBeLessThanOrEqual(state.finishedAtMs);
  });

  test('applies restart policies when the engine restarts', async () => {
    const { containers } = fixture.engine;
    const created = await Promise.all(
      (['always', 'no', 'on-failure'] as const).map((name) =>
        containers.create({
          ...none,
          ...held('exit 1'),
          restartPolicy: { name, maximumRetryCount: name === 'on-failure' ? 5 : 0 },
        }),
      ),
    );
    await fixture.close();
    const lines = startChild(created.map(({ id }) => ({ call: 'containers.start', args: [id] })));
    for (let step = 0; step < 3; step += 1) {
      expect(await lines.next()).toBe('true');
    }
    await killChild();
    release();
    await Promise.all(created.map(({ id }) => waitForExitFile(id)));
    const engine = await fixture.open();
    const count = async (index: number): Promise<number> =>
      (await engine.containers.inspect(created[index]?.id ?? '')).restartCount;
    await until(async () => (await count(0)) >= 1 && (await count(2)) >= 1);
    expect(await count(1)).toBe(0);
  });

  test('does not restart containers whose restart policy is exhausted or satisfied', async () => {
    const { containers } = fixture.engine;
    const done = await containers.create({
      ...none,
      ...held('exit 0'),
      restartPolicy: { name: 'on-failure' },
    });
    const twice = await containers.create({
      ...none,
      cmd: ['sh', '-c', 'exit 3'],
      restartPolicy: { name: 'on-failure', maximumRetryCount: 1 },
    });
    await containers.start(twice.id);
    await until(async () => (await containers.inspect(twice.id)).restartCount === 1);
    await until(async () => (await containers.inspect(twice.id)).state.status === 'exited');
    await fixture.close();
    const lines = startChild([{ call: 'containers.start', args: [done.id] }]);
    expect(await lines.next()).toBe('true');
    await killChild();
    release();
    await waitForExitFile(done.id);
    const engine = await fixture.open();
    for (const { id } of [done, twice]) {
      const { state, restartCount } = await engine.containers.inspect(id);
      expect({ status: state.status, restartCount }).toEqual({
        status: 'exited',
        restartCount: id === done.id ? 0 : 1,
      });
    }
  });

  test(
    'leaves no partial state, whenever the engine is killed',
    { timeout: 60_000 + ROUNDS * 30_000 },
    async () => {
      const seed = Number(process.env['SKEP_SEED'] ?? '7');
      const prng = new Prng(seed);
      await fixture.close();
      for (let round = 0; round < ROUNDS; round += 1) {
        const name = `c${String(round)}`;
        const config = { ...none, name, cmd: ['sh', '-c', 'echo up; exec sleep 1000'] };
        const lines = startChild([
          { call: 'containers.create', args: [config] },
          { call: 'containers.start', args: [name] },
          { call: 'execs.run', args: [name, { cmd: ['true'] }] },
          { call: 'containers.stop', args: [name, { timeoutSeconds: 0 }] },
          { call: 'containers.start', args: [name] },
          { call: 'containers.remove', args: [name, { force: true }] },
        ]);
        // Seven rounds kill it during each of the six calls, and after the last.
        const steps = (3 * round + 1) % 7;
        for (let step = 0; step < steps; step += 1) {
          await lines.next();
        }
        await delay(prng.nextInt(60));
        await killChild();
        const engine = await fixture.open();
        const found = (await engine.containers.list({ all: true })).filter((each) => each.name === name);
        expect(found.length, `seed ${String(seed)} round ${String(round)}`).toBeLessThanOrEqual(1);
        const [container] = found;
        if (container !== undefined) {
          // In any state, the container can be started, used and removed.
          await engine.containers.start(container.id);
          expect((await engine.execs.run(container.id, { cmd: ['true'] })).exitCode).toBe(0);
          await engine.containers.remove(container.id, { force: true });
        }
        expect(await fixture.remaining(), `seed ${String(seed)} round ${String(round)}`).toEqual([]);
        await fixture.close();
      }
    },
  );
});

describe('cleanup at startup', () => {
  beforeEach(async () => {
    fixture = await EngineFixture.create();
    await fixture.loadBusybox();
  });

  afterEach(async () => {
    expect(await fixture.destroy()).toEqual([]);
  });

  test('does not remove the files of a health check of an adopted container', async () => {
    const { cmd = [], mounts = [] } = held('true');
    const healthcheck = { test: ['CMD', ...cmd], intervalMs: 1 };
    const config = { ...none, cmd: ['sleep', '1000'], mounts, healthcheck };
    const { id } = await fixture.engine.containers.create(config);
    await fixture.engine.containers.start(id);
    await fixture.close();
    // They make the cleanup take longer than the interval.
    for (let index = 0; index < 200; index += 1) {
      mkdirSync(join(fixture.root, `data/engine/containers/orphan${String(index)}`));
    }
    await fixture.open();
    const execs = join(fixture.root, 'run/engine/execs');
    const probes = () => readdirSync(execs).filter((exec) => existsSync(join(execs, exec, 'pid')));
    await expect.poll(probes, { timeout: 10_000 }).toHaveLength(1);
    release();
  });

  test.each(['run/engine/execs', 'data/engine/containers'])(
    'continues after an orphan in %s that cannot be removed',
    async (directory) => {
      await fixture.close();
      const [busy, other] = [join(fixture.root, directory, 'a'), join(fixture.root, directory, 'b')];
      mkdirSync(busy);
      mkdirSync(other);
      mount({ source: 'tmpfs', target: busy, type: 'tmpfs' });
      try {
        await fixture.open();
        expect(existsSync(other)).toBe(false);
      } finally {
        unmount(busy);
        rmSync(busy, { recursive: true });
      }
    },
  );
});
