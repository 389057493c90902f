import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { migrateVolumeRecords } from '../../../migrations/002-volume-records.ts';
import type { ContainerConfig, VolumeMountConfig } from '../../api/container-config.ts';
import { TASK_ID_LABEL } from '../../api/task-label.ts';
import { StateDb } from '../../state/state-db.ts';
import { EngineFixture } from '../../testing/engine-fixture.ts';
import type { VolumeRecord } from './volume-records.ts';

let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
});

afterAll(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

/** Creates a host directory, and returns the driver options of a volume that shows it. */
function hostDirectory(name: string): { type: string; o: string; device: string } {
  const device = join(fixture.root, name);
  mkdirSync(device);
  return { type: 'none', o: 'bind', device };
}

const task = (...mounts: readonly Partial<VolumeMountConfig>[]): ContainerConfig => ({
  image: 'busybox:latest',
  cmd: ['sleep', '600'],
  network: { mode: 'none' },
  labels: { [TASK_ID_LABEL]: 't1' },
  mounts: mounts.map((mount, index) => ({ type: 'volume', target: `/m${String(index)}`, ...mount })),
});

const isAllowed = (config: ContainerConfig): Promise<boolean> =>
  fixture.engine.containers.create(config).then(
    async ({ id }) => {
      await fixture.remove(id);
      return true;
    },
    (error: unknown) => {
      expect(String(error)).toContain('exposes host files and was created for another workload');
      return false;
    },
  );

test('a host volume that a task created is denied to tasks without its options', async () => {
  const source = 'of-task';
  const declared = { source, driverOptions: hostDirectory(source), readOnly: true };
  expect(await isAllowed(task(declared))).toBe(true);
  expect(await isAllowed(task({ source }))).toBe(false);
  expect(await isAllowed(task({ source, readOnly: true, driverOptions: {} }))).toBe(false);
  expect(await isAllowed(task(declared, { source }))).toBe(false);
  expect(await isAllowed(task({ ...declared, subpath: 'a' }, { source, readOnly: true }))).toBe(false);
  expect(await isAllowed(task({ source, readOnly: true }, declared))).toBe(true);
  expect(await isAllowed({ ...task({ source }), labels: {} })).toBe(true);
});

test('a host volume is shared once an administrator creates it with its options', async () => {
  const source = 'shared';
  const options = hostDirectory(source);
  await isAllowed(task({ source, driverOptions: options }));
  await fixture.engine.volumes.create({ name: source });
  expect(await isAllowed(task({ source }))).toBe(false);
  await fixture.engine.volumes.create({ name: source, options });
  await isAllowed(task({ source, driverOptions: options }));
  expect(await isAllowed(task({ source }))).toBe(true);
});

test('host volumes of version 0.2.0 are judged by their labels and containers', async () => {
  const { volumes, containers } = fixture.engine;
  const labels = { 'com.docker.stack.namespace': 'shop' };
  await volumes.create({ name: 'old-user', options: hostDirectory('old-user') });
  await isAllowed(task({ source: 'old-stack', driverOptions: hostDirectory('old-stack'), labels }));
  const { id } = await containers.create(
    task({ source: 'old-task', driverOptions: hostDirectory('old-task') }),
  );
  await fixture.close();
  const db = StateDb.open(join(fixture.root, 'data', 'engine', 'state.db'));
  for (const [name, record] of db.load('volume')) {
    const { origin: _origin, ...old } = record as VolumeRecord;
    await db.put('volume', name, old);
  }
  db.close();
  await migrateVolumeRecords(join(fixture.root, 'data'));
  await fixture.open();
  await fixture.remove(id);
  expect(await isAllowed(task({ source: 'old-user' }))).toBe(true);
  expect(await isAllowed(task({ source: 'old-stack' }))).toBe(false);
  expect(await isAllowed(task({ source: 'old-task' }))).toBe(false);
});

test('the files of the image are not copied into a read-only host volume', async () => {
  const driverOptions = hostDirectory('empty');
  await fixture.remove(
    await fixture.start(task({ source: 'empty', target: '/etc', driverOptions, readOnly: false })),
  );
  expect(readdirSync(driverOptions.device)).not.toEqual([]);
  const other = hostDirectory('protected');
  await fixture
    .start(task({ source: 'protected', target: '/bin', driverOptions: other, readOnly: true }))
    .catch(() => undefined);
  expect(readdirSync(other.device)).toEqual([]);
});

test('a subpath never leaves its volume through a symbolic link or ..', async () => {
  const outside = hostDirectory('outside').device;
  writeFileSync(join(outside, 'marker'), 'host');
  const { mountpoint } = await fixture.engine.volumes.create({ name: 'links' });
  mkdirSync(join(mountpoint, outside), { recursive: true });
  writeFileSync(join(mountpoint, outside, 'marker'), 'volume');
  symlinkSync(outside, join(mountpoint, 'link'));
  const subpaths = ['link', `${'../'.repeat(20)}${outside}`, 'link/marker'];
  const id = await fixture.start(task(...subpaths.map((subpath) => ({ source: 'links', subpath }))));
  expect(await fixture.inside(id, 'cat /m0/marker /m1/marker /m2')).toBe('volume'.repeat(3));
  await fixture.close();
  await fixture.open();
  await fixture.remove(id);
  expect(readdirSync(join(fixture.engine.volumes.root, '.subpaths'))).toEqual([]);
  expect(readdirSync(join(mountpoint, outside))).toEqual(['marker']);
});
