import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import type { ContainerConfig } from '../engine/api/container-config.ts';
import { SERVICE_ID_LABEL, TASK_ID_LABEL } from '../engine/api/task-label.ts';
import { EngineFixture } from '../engine/testing/engine-fixture.ts';
import { containerOn } from './testing/copy-steps.ts';
import { FakePlugin } from './testing/fake-plugin.ts';
import { destroyNodes, startNodePair } from './testing/node-pair.ts';
import type { TestNode } from './testing/test-node.ts';

let node: TestNode;
let other: TestNode;

beforeAll(async () => {
  [node, other] = await startNodePair('a', 'b');
});

afterAll(() => destroyNodes(node, other));

/** The image has files in `/bin`, which fill the volume. A container of version 0.4.0 has no prefix. */
const configOf = (slotVolumePrefix?: string): ContainerConfig => ({
  ...containerOn('unused'),
  mounts: [],
  anonymousVolumes: ['/bin'],
  labels: { [SERVICE_ID_LABEL]: 'db', [TASK_ID_LABEL]: 'task' },
  ...(slotVolumePrefix === undefined ? {} : { slotVolumePrefix }),
});

const keep = async (id: string, prefix: string) => (await node.volumes.slots.keep(id, prefix, {})).names;
const volumeNames = (): string[] => node.fixture.engine.volumes.records().map(({ name }) => name);

test.each(['db.1.anonymous', undefined])('the files of the image are no data (prefix %s)', async (prefix) => {
  const id = await node.fixture.start(configOf(prefix));
  await node.fixture.inside(id, 'mkdir /bin/empty && chmod 755 /bin/busybox');
  expect(await keep(id, 'db.1.anonymous')).toEqual([]);
  await node.fixture.remove(id);
  expect(volumeNames()).toEqual([]);
});

test('a written volume gets its name while its container runs, and passes to the next task', async () => {
  const [prefix, name] = ['db.2.anonymous', 'db.2.anonymous.bin'];
  const first = await node.fixture.start(configOf());
  await node.fixture.inside(first, 'echo 1 >/bin/rows');
  expect(await keep(first, prefix)).toEqual([name]);
  await node.fixture.inside(first, 'echo 2 >>/bin/rows');
  expect(volumeNames()).toEqual([name]);
  await expect.poll(() => node.reported(name)?.hasData).toBe(true);
  await node.restart();
  const { id: second } = await node.fixture.engine.containers.create(configOf(prefix));
  expect(node.volumes.slots.busyVolume(second, prefix)).toBe(name);
  await node.fixture.remove(first);
  expect(node.volumes.slots.busyVolume(second, prefix)).toBeUndefined();
  await node.fixture.engine.containers.start(second);
  await node.fixture.inside(second, 'echo 3 >>/bin/rows');
  await node.fixture.remove(second);
  expect(readFileSync(node.path(name, 'rows'), 'utf8')).toBe('1\n2\n3\n');
  expect(node.fixture.engine.volumes.isHeld(name)).toBe(false);
});

test('a copy with old times is data, and never replaces the volume of the slot', async () => {
  const prefix = 'db.3.anonymous';
  const [first, second] = [
    await node.fixture.start(configOf(prefix)),
    await node.fixture.start(configOf(prefix)),
  ];
  for (const id of [first, second]) {
    await node.fixture.inside(id, `echo ${id} >/bin/rows && touch -t 200001010000 /bin/rows`);
  }
  expect(await keep(first, prefix)).toEqual([`${prefix}.bin`]);
  expect(await keep(second, prefix)).toEqual([]);
  const [mount] = (await node.fixture.engine.containers.inspect(second)).mounts;
  await node.fixture.remove(first, second);
  expect(readFileSync(node.path(`${prefix}.bin`, 'rows'), 'utf8')).toContain(first);
  expect(readFileSync(node.path(mount?.name ?? '', 'rows'), 'utf8')).toContain(second);
});

test('a rename that a crash has interrupted is completed', async () => {
  const [prefix, name] = ['db.4.anonymous', 'db.4.anonymous.bin'];
  const id = await node.fixture.start(configOf(prefix));
  await node.fixture.inside(id, 'echo 1 >/bin/rows');
  const [mount] = (await node.fixture.engine.containers.inspect(id)).mounts;
  await node.fixture.engine.volumes.create({ name });
  const directory = node.path(name);
  await node.restart(() => renameSync(mount?.source ?? '', directory));
  expect(await keep(id, prefix)).toEqual([name]);
  await node.fixture.remove(id);
  expect(readFileSync(node.path(name, 'rows'), 'utf8')).toBe('1\n');
});

test.each<[string, Partial<ContainerConfig>, string[]]>([
  ['a task', {}, ['/bin', '/plugin']],
  ['a disposable task', { hasDisposableVolumes: true }, []],
  ['a standalone container', { labels: {} }, []],
])(
  'the removal of %s keeps only the anonymous volumes with the data of a slot',
  async (_title, config, expected) => {
    const [fixture, plugin] = [await EngineFixture.create(), new FakePlugin()];
    onTestFinished(async () => {
      await fixture.destroy();
      await plugin.stop();
    });
    const storage = join(fixture.root, 'storage');
    mkdirSync(storage);
    plugin.overrides.set('Mount', { Mountpoint: storage }).set('Unmount', {});
    await plugin.start({ path: join(fixture.root, 'fake.sock') });
    await fixture.close();
    const { containers, volumes } = await fixture.open({ pluginDirectories: [fixture.root] });
    await fixture.loadBusybox();
    const labels = { 'skep.plugin.storage': 'directory' };
    const id = await fixture.start({
      ...configOf('db.5.anonymous'),
      anonymousVolumes: ['/bin', '/unused'],
      mounts: [
        { type: 'volume', target: '/plugin', driver: 'fake', labels },
        { type: 'volume', target: '/cache', driver: 'fake', labels: { ...labels, 'skep.disposable': '' } },
      ],
      ...config,
    });
    await fixture.inside(id, 'echo 1 >/bin/rows && echo 1 >/plugin/rows');
    const { mounts } = await containers.inspect(id);
    await fixture.remove(id);
    const kept = mounts.filter(({ name = '' }) => volumes.has(name));
    expect(kept.map(({ destination }) => destination).sort()).toEqual(expected);
    expect(plugin.volumes.size).toBe(kept.filter(({ driver }) => driver === 'fake').length);
  },
);
