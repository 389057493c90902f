import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { errorMessage } from '@skep/kernel';
import { ArchivePool } from '@skep/oci';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import { EventBus } from '../engine/state/event-bus.ts';
import { StateDb } from '../engine/state/state-db.ts';
import { LocalVolumes } from '../engine/volume/local/local-volumes.ts';
import type { BindMounts } from '../engine/volume/plugin/bind-mounts.ts';
import { FakePlugin } from './testing/fake-plugin.ts';

const log = pino({ level: 'silent' });
const SPEC = { name: 'data', driver: 'fake', options: { remote: 'bucket' } };

let root: string;
let plugin: FakePlugin;
let db: StateDb;
let volumes: LocalVolumes;
/** The source of each working bind mount, by target. */
const bound = new Map<string, string>();
const binds: BindMounts = {
  bind: (_volume, source, target) => Promise.resolve(void bound.set(target, source)),
  unbind: (target) => Promise.resolve(void bound.delete(target)),
  isHealthy: (target) => Promise.resolve(bound.has(target)),
};

const startPlugin = () => plugin.start({ path: join(root, 'plugins', 'fake.sock') });

/** Opens the volumes as the engine does. `running` are the containers that hold the volume `data`. */
async function open(running: readonly string[] = []): Promise<void> {
  db = StateDb.open(join(root, 'state.db'));
  const plugins = { directories: [join(root, 'plugins')], log, binds };
  const events = new EventBus(log);
  volumes = await LocalVolumes.open({
    root: join(root, 'volumes'),
    db,
    events,
    pool: new ArchivePool(),
    usersOf: () => [],
    plugins,
  });
  running.forEach((id) => volumes.adopt('data', id));
  await volumes.unmountUnused();
  await volumes.plugins.check();
}

async function close(): Promise<void> {
  await volumes.close();
  db.close();
}

/** Runs the periodic check until `assertion` passes. */
const eventually = (assertion: () => void): Promise<void> =>
  vi.waitFor(
    async () => {
      await volumes.plugins.check();
      assertion();
    },
    { timeout: 20_000 },
  );

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skep-plugins-'));
  mkdirSync(join(root, 'plugins'));
  bound.clear();
  plugin = new FakePlugin();
  await startPlugin();
  await open();
});

afterEach(async () => {
  await close();
  await plugin.stop();
  rmSync(root, { recursive: true });
});

test('containers share one mount, which survives a restart of the engine', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  await volumes.acquire('data', 'c2');
  await close();
  await open(['c1', 'c2']);
  await volumes.release('data', 'c1');
  expect([plugin.mounts.size, ...bound.values()]).toEqual([1, '/mnt/data']);
  await volumes.release('data', 'c2');
  await eventually(() => expect([plugin.mounts.size, bound.size]).toEqual([0, 0]));
  await volumes.remove('data');
  expect([plugin.volumes.size, await volumes.list()]).toEqual([0, []]);
});

test('a mount from before a crash of the host is closed when the plugin returns', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  await close();
  await plugin.stop();
  await open();
  expect(plugin.mounts.size).toBe(1);
  await startPlugin();
  await eventually(() => expect(plugin.mounts.size).toBe(0));
});

test('a Mount without a response gets an Unmount', async () => {
  await volumes.create(SPEC);
  plugin.overrides.set('Mount', 'drop');
  await expect(volumes.acquire('data', 'c1')).rejects.toMatchObject({ code: 'unavailable' });
  await eventually(() => expect(plugin.mounts.size).toBe(0));
});

test('a broken mount is replaced, also if the plugin has lost its state', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  [bound, plugin.volumes, plugin.mounts].forEach((state) => state.clear());
  await volumes.acquire('data', 'c2');
  expect([plugin.volumes.get('data'), plugin.mounts.size, bound.size]).toEqual([SPEC.options, 1, 1]);
});

test('a mount that the plugin has restored is used without another Mount', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  const ids = [...plugin.mounts];
  bound.clear();
  await volumes.acquire('data', 'c2');
  expect([[...plugin.mounts], bound.size]).toEqual([ids, 1]);
});

test('Path supplies the directory if Mount does not', async () => {
  await volumes.create(SPEC);
  plugin.overrides.set('Mount', {}).set('Path', { Mountpoint: '/elsewhere' });
  await volumes.acquire('data', 'c1');
  expect([...bound.values()]).toEqual(['/elsewhere']);
});

test('the volumes of a stopped plugin keep their names', async () => {
  await volumes.create(SPEC);
  plugin.volumes.set('listed', {});
  await close();
  await open();
  await eventually(() => expect(volumes.has('listed')).toBe(true));
  await plugin.stop();
  await eventually(() =>
    expect(volumes.plugins.problems()).toEqual(['volume plugin fake is not running; start it on this host']),
  );

  expect(await volumes.create({ name: 'listed' })).toMatchObject({ driver: 'fake' });
  await expect(volumes.create({ name: 'data', driver: 'local' })).rejects.toThrow('exists with driver fake');
  await expect(volumes.acquire('data', 'c1')).rejects.toThrow('plugin "fake" not found');
  await expect(volumes.remove('data')).rejects.toThrow('volume plugin fake is not running');
  expect(await volumes.create({ name: 'other' })).toMatchObject({ driver: 'local' });
  await volumes.remove('data', { force: true });
  expect([volumes.has('data'), plugin.volumes.has('data')]).toEqual([false, true]);
});

test('an unknown name is not created locally while a global plugin is unavailable', async () => {
  plugin.scope = 'global';
  await eventually(() => expect(volumes.plugins.registry.active()).toMatchObject([{ scope: 'global' }]));
  plugin.volumes.set('new', {});
  expect(await volumes.create({ name: 'new' })).toMatchObject({ driver: 'fake', scope: 'global' });
  plugin.overrides.set('Get', 'drop');
  await expect(volumes.create({ name: 'newer' })).rejects.toThrow('is unavailable and may have volume newer');
  expect(await volumes.create({ name: 'newer', driver: 'local' })).toMatchObject({ driver: 'local' });
});

test('an unknown name is not created locally if a global plugin is missing at startup', async () => {
  plugin.scope = 'global';
  await volumes.create(SPEC);
  await close();
  await plugin.stop();
  await open();
  await expect(volumes.create({ name: 'new' })).rejects.toThrow('is unavailable and may have volume new;');
});

test('starts on a frozen mount share one probe and its timeout, and do not delay a stop', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  await volumes.acquire('data', 'c2');
  const thawed = Promise.withResolvers<boolean>();
  const probe = vi.spyOn(binds, 'isHealthy').mockReturnValueOnce(thawed.promise);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const starts = Promise.all(['c3', 'c4'].map((id) => volumes.acquire('data', id).catch(errorMessage)));
  expect(await volumes.release('data', 'c2')).toBe(true);
  await vi.advanceTimersByTimeAsync(30_000);
  const message =
    'volume data of plugin fake did not respond within 30s; check its storage, or restart the plugin';
  expect([await starts, probe.mock.calls.length]).toEqual([[message, message], 1]);
  thawed.resolve(true);
  await volumes.acquire('data', 'c5');
  expect(plugin.mounts.size).toBe(1);
});

test('a start notices that another start has replaced its broken mount', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  const guard = volumes.plugins.mounts.guard('data');
  await volumes.acquire('data', 'c2');
  guard();
  bound.clear();
  await volumes.acquire('data', 'c3');
  expect(guard).toThrow('the mount of volume data broke during the start');
});

test('a volume stays mounted if a container starts while the last one stops', async () => {
  await volumes.create(SPEC);
  await volumes.acquire('data', 'c1');
  await Promise.all([volumes.acquire('data', 'c2'), volumes.release('data', 'c1')]);
  expect([plugin.mounts.size, bound.size]).toEqual([1, 1]);
});

test('a local volume is never used in place of a plugin volume', async () => {
  await volumes.create({ name: 'data' });
  await expect(volumes.create({ name: 'data', driver: 'fake' })).rejects.toThrow('exists with driver local');
});

test('a prune keeps plugin volumes', async () => {
  await volumes.create(SPEC);
  await volumes.create({ driver: 'fake' });
  expect((await volumes.prune({ all: true })).names).toEqual([]);
});

test('a task gets the volume of another workload only by repeating the driver and its options', async () => {
  const task = { image: 'x', labels: { [TASK_ID_LABEL]: 't1' } };
  const mount = { type: 'volume', source: 'data', target: '/data' } as const;
  const driverOptions = { type: 'nfs', device: ':/x' };
  await volumes.createForMount({ ...mount, driver: 'fake', driverOptions }, task);
  await expect(volumes.createForMount({ ...mount, driver: 'fake' }, task)).rejects.toThrow('host.paths');
  await expect(volumes.createForMount({ ...mount, driverOptions }, task)).rejects.toThrow('driver fake');
});

test('a host without plugins does not scan, and still notices a new plugin', async () => {
  await plugin.stop();
  await eventually(() => expect(volumes.plugins.drivers()).toEqual([]));
  await close();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  await open();
  const refresh = vi.spyOn(volumes.plugins.registry, 'refresh');
  vi.advanceTimersByTime(60_000);
  expect(refresh).not.toHaveBeenCalled();
  await startPlugin();
  vi.advanceTimersByTime(2_000);
  await refresh.mock.results[0]?.value;
  expect(volumes.plugins.drivers()).toEqual(['fake']);
});

test('plugins are found through spec files, and invalid files are reported', async () => {
  const remote = new FakePlugin();
  const { port } = (await remote.start({ host: '127.0.0.1', port: 0 })).address() as AddressInfo;
  const write = (name: string, text: string): void => writeFileSync(join(root, 'plugins', name), text);
  mkdirSync(join(root, 'plugins', 'nested'));
  write('nested/nested.spec', `unix://${root}/plugins/fake.sock\n`);
  write('remote.json', JSON.stringify({ Name: 'remote', Addr: `tcp://127.0.0.1:${String(port)}` }));
  write('typo.spec', 'fake.sock');
  await eventually(() => expect(volumes.plugins.drivers()).toEqual(['fake', 'nested', 'remote']));
  expect(volumes.plugins.problems()).toEqual([expect.stringContaining('typo.spec has no unix://')]);
  await remote.stop();
  await eventually(() => expect(volumes.plugins.drivers()).toEqual(['fake', 'nested']));
});

test.each([
  [{ Err: 'bucket not found' }, 'VolumeDriver.Create of volume plugin fake returned: bucket not found'],
  [{ padding: 'x'.repeat(5 * 1024 * 1024) }, 'larger than 4 MiB'],
])('a failed Create leaves no record (%#)', async (response, message) => {
  plugin.overrides.set('Create', response);
  await expect(volumes.create(SPEC)).rejects.toThrow(message);
  expect(volumes.has('data')).toBe(false);
});
