import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

import { present } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import { DIVERGED_FROM_LABEL } from '@skep/model/replication';
import { HOST_RESPONSES } from '@skep/wire';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';

import { startTask } from '../testing/copy-steps.ts';
import { destroyNodes, startNodePair } from '../testing/node-pair.ts';
import { sendStream, type SendCommand } from '../testing/send-stream.ts';
import {
  childrenRunning,
  configure,
  lineageOf,
  mark,
  pair,
  prepareTask,
  runHostScript,
  setPath,
  standbyOf,
  statusOf,
  sync,
} from '../testing/set-steps.ts';
import type { TestNode } from '../testing/test-node.ts';
import { receiveSnapshot } from './receive-snapshot.ts';

const MIB = 1024 * 1024;
let a: TestNode;
let b: TestNode;

beforeAll(async () => {
  [a, b] = await startNodePair('a', 'b');
});

afterEach(() => vi.restoreAllMocks());

afterAll(() => destroyNodes(a, b));

const read = (node: TestNode, volume: string, file = 'f'): string =>
  readFileSync(node.path(volume, file), 'utf8');
const snapshotsOf = (node: TestNode, setId: string): string[] =>
  readdirSync(setPath(node, setId, 'fs/snapshots'));

const promotion = (setId: string, revision: number, names: readonly string[]) => ({
  ask: 'promoteSet' as const,
  setId,
  revision,
  transferId: randomUUID(),
  replace: false,
  volumes: names.map((name) => ({ name, mark: { epoch: revision, stale: 'incomplete' as const } })),
});

/** A set with the primary `a` and the standby `b`. Each volume has the file `f`. */
async function replicated(...names: string[]): Promise<string> {
  const setId = await prepareTask(a, names);
  names.forEach((name) => writeFileSync(name.startsWith('/') ? join(name, 'f') : a.path(name, 'f'), 'one'));
  await pair(a, b, setId, 1);
  await sync(b, setId);
  return setId;
}

test('a switchover moves all volumes, and the former primary catches up incrementally', async () => {
  const names = ['db', 'wal'];
  const setId = await replicated(...names);
  writeFileSync(a.path('db', 'large'), randomBytes(4 * MIB));
  expect(await sync(b, setId)).toBeGreaterThan(4 * MIB);
  writeFileSync(a.path('wal', 'f'), 'two');
  const before = lineageOf(a, 'db');
  await expect(configure(a, setId, 2, standbyOf(b))).rejects.toThrow('is not stale');
  await mark(a, names, { epoch: 1, stale: 'moved' });
  expect(await sync(b, setId)).toBeLessThan(MIB);

  const request = promotion(setId, 2, names);
  const response = HOST_RESPONSES.promoteSet.parse(await b.volumes.handle(request));
  expect(await b.volumes.handle(request)).toEqual(response);
  expect(read(b, 'wal')).toBe('two');
  expect(b.reported('db')).toMatchObject({ setId, hasData: true });
  expect(lineageOf(b, 'db')).toEqual({ ...before, epoch: 2, stale: 'incomplete' });
  expect(b.reports.flatMap(({ volumes }) => volumes).filter(({ missing }) => missing)).toEqual([]);
  expect((await b.fixture.engine.volumes.inspect('db')).labels).toEqual({ tier: 'db' });

  await mark(b, names, { epoch: 3 });
  writeFileSync(b.path('db', 'f'), 'three');
  await pair(b, a, setId, 2);
  expect(a.reports.at(-1)).toMatchObject({ volumes: [], setIds: [setId] });
  expect(await sync(a, setId)).toBeLessThan(MIB);
  expect(await statusOf(a, setId)).toMatchObject({ role: 'standby', snapshot: { term: 2, volumes: names } });
  await expect(configure(a, setId, 1, { type: 'none' })).rejects.toMatchObject({
    code: 'failed_precondition',
  });

  await configure(a, setId, 3, { type: 'none' });
  await Promise.all(names.map((name) => b.fixture.engine.volumes.remove(name)));
  expect([a, b].filter((node) => existsSync(setPath(node, setId)))).toEqual([]);
});

test('after a failover, the former primary keeps its unreplicated writes as another volume', async () => {
  const setId = await replicated('shop');
  await configure(b, setId, 1, { type: 'standby' });
  const container = await startTask(a, 'shop');
  writeFileSync(a.path('shop', 'f'), 'lost');
  await b.volumes.handle(promotion(setId, 2, ['shop']));
  expect(read(b, 'shop')).toBe('one');

  await mark(a, ['shop'], { epoch: 1, stale: 'replaced' });
  await expect(configure(a, setId, 2, standbyOf(b))).rejects.toThrow('in use by a container');
  await a.fixture.engine.containers.stop(container, { timeoutSeconds: 0 });
  await pair(b, a, setId, 2);
  await sync(a, setId);
  await a.fixture.remove(container);
  await configure(a, setId, 3, { type: 'none' });
  await a.restart(() => runHostScript(a, 'unmount_volume_sets'));

  const [kept, ...others] = a.reports.at(-1)?.volumes ?? [];
  const name = kept?.name ?? '';
  expect([name, others, kept?.setId]).toEqual([
    expect.stringMatching(/^shop\.diverged-\d{8}-\d{6}$/),
    [],
    undefined,
  ]);
  expect(kept?.divergedFrom).toBe('shop');
  expect((await a.fixture.engine.volumes.inspect(name)).labels).toEqual({ [DIVERGED_FROM_LABEL]: 'shop' });
  expect((await a.fixture.engine.volumes.prune({ all: true })).names).toEqual([]);
  expect(read(a, name)).toBe('lost');
  await a.fixture.engine.volumes.remove(name);
  expect(existsSync(setPath(a, setId))).toBe(false);
});

test.each([
  ['keeps the writes that only the log of Btrfs had', true],
  ['keeps nothing if the standby has all writes', false],
])('after a power loss, the former primary %s', async (_title, hasWrites) => {
  const name = `power-${String(hasWrites)}`;
  const setId = await replicated(name);
  await sync(b, setId);
  await configure(b, setId, 1, { type: 'standby' });
  if (hasWrites) {
    writeFileSync(a.path(name, 'f'), 'two', { flag: 'r+', flush: true });
  }
  const image = setPath(a, setId, 'image');
  execFileSync('cp', [image, `${image}.crashed`]);
  await a.restart(() => {
    runHostScript(a, 'unmount_volume_sets');
    renameSync(`${image}.crashed`, image);
  });
  await mark(a, [name], { epoch: 1, stale: 'replaced' });
  await configure(a, setId, 2, standbyOf(b));
  const kept = a.reports.at(-1)?.volumes.filter(({ divergedFrom }) => divergedFrom === name);
  expect(kept?.map((volume) => read(a, volume.name))).toEqual(hasWrites ? ['two'] : []);
  await Promise.all([a, b].map((node) => configure(node, setId, 3, { type: 'none' })));
});

test('replication resumes after a restart, and an idle set only confirms its state', async () => {
  const setId = await replicated('idle');
  await b.restart(() => runHostScript(b, 'unmount_volume_sets'));
  writeFileSync(a.path('idle', 'f'), 'two');
  await sync(b, setId);
  await sync(b, setId);
  await expect.poll(() => snapshotsOf(a, setId)).toHaveLength(1);
  const snapshots = snapshotsOf(a, setId);
  const atMs = (await statusOf(b, setId))?.snapshot?.atMs ?? Infinity;

  await until(async () => ((await statusOf(b, setId))?.snapshot?.atMs ?? 0) > atMs);
  expect((await statusOf(b, setId))?.snapshot?.ageMs).toBeLessThanOrEqual(Date.now() - atMs);
  expect([snapshotsOf(a, setId), snapshotsOf(b, setId)]).toEqual([snapshots, snapshots]);
  await configure(b, setId, 2, { type: 'none' });
});

test.each(['send', 'receive'])(
  'a standby keeps its last snapshot when btrfs %s is killed',
  async (command) => {
    const setId = await replicated(command);
    await configure(b, setId, 1, { type: 'standby' });
    const complete = snapshotsOf(b, setId);
    writeFileSync(a.path(command, 'large'), Buffer.alloc(32 * MIB, 1));
    await configure(b, setId, 1, standbyOf(a));
    const failed = sync(b, setId).catch((error: unknown) => error);
    // The stream passes through this process, so it cannot end between two turns of the event loop.
    while (childrenRunning('receive').length === 0) {
      await setImmediate();
    }
    childrenRunning(command).forEach((pid) => process.kill(pid, 'SIGKILL'));
    expect(await failed).toMatchObject({
      message: expect.stringContaining(`failed to ${command}`) as unknown,
    });
    expect(snapshotsOf(b, setId)).toEqual(complete);

    await sync(b, setId);
    await b.volumes.handle(promotion(setId, 2, [command]));
    expect(statSync(b.path(command, 'large')).size).toBe(32 * MIB);
  },
);

test('a promotion that a crash has interrupted is finished at the next start', async () => {
  const directory = join(a.fixture.root, 'srv/data');
  const setId = await replicated('crash', directory);
  await mark(a, ['crash', directory], { epoch: 1, stale: 'moved' });
  await sync(b, setId);
  // Both nodes share the path.
  await configure(a, setId, 2, { type: 'none' });
  expect([readdirSync(directory), a.reported(directory)]).toEqual([[], undefined]);
  await configure(b, setId, 1, { type: 'standby' });
  writeFileSync(join(directory, 'foreign'), '');
  expect((await statusOf(b, setId))?.error).toContain('has other files');
  rmSync(join(directory, 'foreign'));

  const request = promotion(setId, 2, ['crash', directory]);
  await expect(b.volumes.handle(promotion(setId, 2, ['other']))).rejects.toThrow(
    'does not contain volume other',
  );
  vi.spyOn(b.fixture.engine.volumes, 'install').mockRejectedValue(new Error('crash'));
  await expect(b.volumes.handle(request)).rejects.toThrow('crash');
  writeFileSync(join(directory, 'foreign'), '');
  await b.restart(() => runHostScript(b, 'unmount_volume_sets'));
  expect((await statusOf(b, setId))?.error).toContain('has other files');
  rmSync(join(directory, 'foreign'));
  await b.restart();

  expect([read(b, 'crash'), readFileSync(join(directory, 'f'), 'utf8')]).toEqual(['one', 'one']);
  expect(b.reported(directory)).toMatchObject({ setId, lineage: { epoch: 2, stale: 'incomplete' } });
  await b.volumes.handle(request);
});

test('a promotion overwrites other data only with replace', async () => {
  const setId = await replicated('twin');
  await b.fixture.engine.volumes.create({ name: 'twin' });
  writeFileSync(b.path('twin', 'f'), 'other');
  const request = promotion(setId, 2, ['twin']);
  await expect(b.volumes.handle(request)).rejects.toMatchObject({ code: 'already_exists' });
  expect(read(b, 'twin')).toBe('other');
  await sync(b, setId);
  await b.volumes.handle({ ...request, replace: true });
  expect(read(b, 'twin')).toBe('one');
});

test('a standby rejects an earlier term and a primary that went back in time', async () => {
  const setId = await prepareTask(a, ['past']);
  const record = readFileSync(setPath(a, setId, 'set.json'));
  await pair(a, b, setId, 5);
  await sync(b, setId);
  await configure(a, setId, 6, { type: 'primary', term: 4, standbyIds: ['b'] });
  await expect(sync(b, setId)).rejects.toThrow('a later primary');
  await configure(a, setId, 7, { type: 'primary', term: 5, standbyIds: [] });
  await expect(sync(b, setId)).rejects.toThrow('does not serve');

  await a.restart(() => writeFileSync(setPath(a, setId, 'set.json'), record));
  await pair(a, b, setId, 5);
  await expect(sync(b, setId)).rejects.toThrow('went back in time');
  expect((await statusOf(b, setId))?.error).toContain('went back in time');
  await configure(b, setId, 8, { type: 'none' });
});

test('a primary whose data is missing takes no snapshot', async () => {
  const setId = await replicated('gone');
  await a.fixture.engine.volumes.copies.update('gone');
  rmSync(a.path('gone', 'f'));
  await expect(sync(b, setId)).rejects.toThrow('is missing');
  await b.volumes.handle(promotion(setId, 2, ['gone']));
  expect(read(b, 'gone')).toBe('one');
});

test('a stream cannot write outside its snapshot, through a symbolic link or a device', async () => {
  await configure(b, 'confined', 1, { type: 'standby' });
  const set = present(b.fixture.engine.volumes.sets.get('confined'), 'the set');
  const receive = (create: SendCommand): Promise<void> => {
    const stream = sendStream([create, ['write', { path: 'exit', offset: 0, data: 'new' }]]);
    return receiveSnapshot(set, 'crafted', Readable.from([stream]), () => undefined);
  };
  const outside = join(b.fixture.root, 'outside');
  writeFileSync(outside, 'old');
  await expect(receive(['symlink', { path: 'exit', inode: 257, link: outside }])).rejects.toThrow(
    'No such file',
  );
  expect(readFileSync(outside, 'utf8')).toBe('old');
  const { mode, rdev } = statSync('/dev/null');
  await expect(receive(['mknod', { path: 'exit', inode: 257, mode, rdev }])).rejects.toThrow(
    'Permission denied',
  );
});
