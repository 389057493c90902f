import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import {
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { isDataDirectory } from '@skep/model';
import { encodeTreeRecord } from '@skep/wire';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';

import { recordEvents } from '../../engine/testing/engine-fixture.ts';
import { VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import { containerOn, copyTo, snapshot, startTask } from '../testing/copy-steps.ts';
import { destroyNodes, startNodePair } from '../testing/node-pair.ts';
import {
  configure,
  lineageOf,
  mark,
  prepareTask,
  QUOTA_EXCEEDED,
  runHostScript,
  setPath,
  stageConversion,
  statusOf,
  sync,
  standbyOf,
  volumeRoot,
} from '../testing/set-steps.ts';
import type { TestNode } from '../testing/test-node.ts';

const MIB = 1024 * 1024;
let a: TestNode;
let b: TestNode;

beforeAll(async () => {
  [a, b] = await startNodePair('a', 'b');
});

afterEach(() => vi.restoreAllMocks());

afterAll(() => destroyNodes(a, b));

const newSetId = (): string => randomBytes(8).toString('hex');
const pathOf = (name: string, file = ''): string =>
  isDataDirectory(name) ? join(name, file) : a.path(name, file);
const read = (name: string): string => readFileSync(pathOf(name, 'f'), 'utf8');
const nameOf = (kind: string, base: string): string =>
  kind === 'volume' ? base : join(a.fixture.root, base, 'data');

async function plain(name: string): Promise<void> {
  if (isDataDirectory(name)) {
    mkdirSync(name, { recursive: true });
  } else {
    await a.fixture.engine.volumes.create({ name });
  }
  writeFileSync(pathOf(name, 'f'), 'old');
  await a.volumes.track([name]);
  await a.fixture.engine.volumes.copies.update(name);
  a.volumes.report();
}

test('the new volumes of a task join one set before the leader sees them', async () => {
  const directory = nameOf('directory', 'new');
  mkdirSync(directory, { recursive: true, mode: 0o750 });
  chownSync(directory, 70, 70);
  const setId = await prepareTask(a, ['first', directory]);
  expect(await prepareTask(a, ['second', 'first'])).toBe(setId);
  const reported = a.reports.flatMap(({ volumes }) => volumes);
  expect(new Set(reported.map((volume) => volume.setId))).toEqual(new Set([setId]));
  expect(statSync(directory)).toMatchObject({ uid: 70, mode: 0o40750 });

  await plain('used');
  expect(await prepareTask(a, ['third', 'used'])).toBe('');
});

test.each(['volume', 'directory'])(
  'a %s is converted, also after a crash, and then changes sets',
  async (kind) => {
    const name = nameOf(kind, 'converted');
    await plain(name);
    const before = lineageOf(a, name);
    const first = await stageConversion(a, name, newSetId());
    // The first write records the arrival. The second follows the move of the files.
    const { update } = VolumeSet.prototype;
    vi.spyOn(VolumeSet.prototype, 'update')
      .mockImplementationOnce(update)
      .mockRejectedValue(new Error('crash'));
    await expect(a.volumes.handle(first)).rejects.toThrow('crash');
    await expect(startTask(a, name)).rejects.toMatchObject({ details: { isFenced: true } });
    await a.restart(() => vi.restoreAllMocks());
    expect([read(name), a.reported(name)?.setId]).toEqual(['old', first.setId]);
    await a.volumes.handle(first);
    await a.volumes.handle({ ask: 'discardTransfer', transferId: first.transferId });
    expect(readdirSync(join(pathOf(name), '..')).filter((entry) => entry.startsWith('.'))).toEqual([]);

    writeFileSync(pathOf(name, 'f'), 'new');
    const second = await stageConversion(a, name, newSetId());
    await a.volumes.handle(second);
    await a.volumes.handle({ ask: 'discardTransfer', transferId: second.transferId });
    expect([read(name), a.reported(name)?.setId, lineageOf(a, name)]).toEqual(['new', second.setId, before]);
    expect(existsSync(setPath(a, first.setId ?? ''))).toBe(false);
  },
);

test('a cancelled conversion leaves no set', async () => {
  await plain('cancelled');
  const { transferId, setId = '' } = await stageConversion(a, 'cancelled', newSetId());
  await a.restart();
  await a.volumes.handle({ ask: 'discardTransfer', transferId });
  expect([read('cancelled'), existsSync(setPath(a, setId))]).toEqual(['old', false]);
  expect(execFileSync('losetup', ['--list']).toString()).not.toContain(setId);
});

test.each(['volume', 'directory'])('a %s stays in its set when its files are replaced', async (kind) => {
  const name = nameOf(kind, 'restored');
  const setId = await prepareTask(a, [name]);
  writeFileSync(pathOf(name, 'f'), 'backup');
  const records = (await snapshot(a, name)).filter(({ type }) => type !== 'volume' && type !== 'summary');
  writeFileSync(pathOf(name, 'f'), 'later');
  const id = { transferId: randomUUID(), volume: name };
  await a.volumes.stage(
    { kind: 'stageVolume', ...id, format: 'tree' },
    Readable.from(records.map(encodeTreeRecord)),
  );
  await a.volumes.handle({ ask: 'commitVolume', ...id, replace: true, labels: {} });
  await a.volumes.handle({ ask: 'discardTransfer', transferId: id.transferId });
  expect([read(name), a.reported(name)?.setId]).toEqual(['backup', setId]);
  expect(readdirSync(setPath(a, setId, 'fs/live'))).toHaveLength(1);
});

test('an import fills a member', async () => {
  const setId = await prepareTask(a, ['imported']);
  await plain('origin');
  const records = (await snapshot(a, 'origin')).filter(({ type }) => type !== 'volume' && type !== 'summary');
  const id = { transferId: 'import-1', volume: 'imported' };
  await buffer(await a.volumes.imports.list(id));
  await a.volumes.imports.write(id, Readable.from(records.map(encodeTreeRecord)));
  await a.volumes.handle({ ask: 'commitVolume', ...id, replace: false, labels: {} });
  expect([read('imported'), a.reported('imported')?.setId]).toEqual(['old', setId]);
});

test('a member is backed up without a freeze, measured, and moved like a plain volume', async () => {
  const setId = await prepareTask(a, ['moved']);
  writeFileSync(a.path('moved', 'f'), 'data');
  const container = await startTask(a, 'moved');
  const { actions } = recordEvents(a.fixture.engine);
  expect(await snapshot(a, 'moved')).toContainEqual(expect.objectContaining({ type: 'data' }));
  expect(actions()).not.toContain('pause');
  expect(readdirSync(setPath(a, setId, 'fs/snapshots'))).toEqual([]);
  await a.fixture.remove(container);
  expect(await a.fixture.engine.volumes.sizeBytes('moved')).toBe(4);
  await b.volumes.handle(await copyTo(a, b, 'moved'));
  expect(readFileSync(b.path('moved', 'f'), 'utf8')).toBe('data');
});

test('a forgotten data directory keeps its files', async () => {
  const name = nameOf('directory', 'forgotten');
  const setId = await prepareTask(a, [name]);
  writeFileSync(join(name, 'f'), 'kept');
  await a.volumes.handle({ ask: 'forgetDirectory', path: name });
  expect([read(name), a.reported(name), existsSync(setPath(a, setId))]).toEqual(['kept', undefined, false]);
  rmSync(name, { recursive: true });
});

test('a member whose image is gone is missing and cannot be written, until it is accepted as empty', async () => {
  const setId = await prepareTask(a, ['lost']);
  await a.restart(() => {
    runHostScript(a, 'unmount_volume_sets');
    renameSync(setPath(a, setId, 'image'), join(volumeRoot(a), '.image'));
  });
  expect(a.reported('lost')).toMatchObject({ missing: 'absent', setId });
  expect((await statusOf(a, setId))?.error).toContain('image is missing');
  expect(() => writeFileSync(a.path('lost', 'f'), '')).toThrow('EPERM');
  await expect(a.fixture.start(containerOn('lost'))).rejects.toThrow('cannot mount volume lost');

  await mark(a, ['lost'], { epoch: 1, acceptsEmpty: true });
  writeFileSync(a.path('lost', 'f'), '');
  expect(a.reported('lost')).not.toHaveProperty('missing');
});

test('the size limit stops the application but not replication, and changes online', async () => {
  const setId = await prepareTask(a, ['limited'], 8 * MIB);
  const write = (file: string) => () =>
    writeFileSync(a.path('limited', file), Buffer.alloc(12 * MIB), { flush: true });
  const limit = (revision: number, sizeBytes?: number): Promise<void> =>
    configure(a, setId, revision, { type: 'primary', term: 1, standbyIds: ['b'], sizeBytes });
  expect(write('one')).toThrow(QUOTA_EXCEEDED);
  await limit(1, 8 * MIB);
  await configure(b, setId, 1, standbyOf(a));
  await sync(b, setId);
  await limit(2, 32 * MIB);
  write('two')();
  await sync(b, setId);
  const { usedBytes = 0, freeBytes = 0 } = (await statusOf(a, setId)) ?? {};
  expect([usedBytes > 12 * MIB, usedBytes + freeBytes]).toEqual([true, 32 * MIB]);
  await limit(3, 8 * MIB);
  expect(write('three')).toThrow(QUOTA_EXCEEDED);
  await limit(4);
  write('three')();
});

test('a replicated set has a quota only near its limit', async () => {
  const sizeBytes = 3072 * MIB;
  const setId = await prepareTask(a, ['roomy'], sizeBytes);
  const hasQuota = (): boolean => spawnSync('btrfs', ['qgroup', 'show', a.path('roomy')]).status === 0;
  const allocate = (file: string, size: string): string =>
    spawnSync('fallocate', ['-l', size, a.path('roomy', file)], { encoding: 'utf8' }).stderr;
  // A new role starts the maintenance at once.
  const maintain = (term: number): Promise<void> =>
    configure(a, setId, term, { type: 'primary', term, standbyIds: ['b'], sizeBytes });
  expect(hasQuota()).toBe(true);
  await maintain(1);
  expect([hasQuota(), allocate('one', '2500M')]).toEqual([false, '']);
  await maintain(2);
  await expect.poll(async () => (await statusOf(a, setId))?.usedBytes).toBeGreaterThan(2400 * MIB);
  expect(allocate('two', '1G')).toContain('quota exceeded');
});

test('the purge of a host gives a data directory its files back, and leaves nothing mounted or immutable', async () => {
  const directory = join(b.fixture.root, 'my shop/data');
  const setId = await prepareTask(b, ['purged', directory]);
  writeFileSync(join(directory, 'f'), 'kept');
  await b.restart(() => {
    runHostScript(b, 'dissolve_volume_sets');
    expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(volumeRoot(b));
    rmSync(volumeRoot(b), { recursive: true });
  });
  expect(readFileSync(join(directory, 'f'), 'utf8')).toBe('kept');
  await expect.poll(() => execFileSync('losetup', ['--list']).toString()).not.toContain(setId);
  rmSync(directory, { recursive: true });
});
