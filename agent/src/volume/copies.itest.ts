import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { compareVersions, generationOf, type CopyLineage, type CopyMark } from '@skep/model';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import { mount, unmount } from '../engine/runtime/system-calls.ts';
import { StateDb } from '../engine/state/state-db.ts';
import { containerOn, copyTo, snapshot, startTask } from './testing/copy-steps.ts';
import { destroyNodes, startNodePair } from './testing/node-pair.ts';
import type { TestNode } from './testing/test-node.ts';

const POLL = { timeout: 20_000 };
let a: TestNode;
let b: TestNode;

beforeAll(async () => {
  [a, b] = await startNodePair('a', 'b');
});

afterAll(() => destroyNodes(a, b));

function lineageOf(name: string, node = a): CopyLineage {
  node.volumes.report();
  return node.reported(name)?.lineage ?? expect.unreachable(`${name} has no lineage`);
}

const generation = (name: string): number => generationOf(lineageOf(name).clock);
const mark = (volume: string, decision: CopyMark) =>
  a.volumes.handle({ ask: 'markVolume', volume, mark: decision });

async function write(name: string): Promise<void> {
  const id = await startTask(a, name);
  await a.fixture.inside(id, 'echo row >> /data/rows');
  await a.fixture.remove(id);
}

/** Changes the record of a volume while the node is stopped. */
function changeRecord(node: TestNode, name: string, fields: object): Promise<void> {
  return node.restart(async () => {
    const db = StateDb.open(join(node.fixture.root, 'data/engine/state.db'));
    await db.put('volume', name, { ...(db.load('volume').get(name) as object), ...fields });
    db.close();
  });
}

test('the first writer, a snapshot, a restart and a long outage each start one generation', async () => {
  const reader = await a.fixture.start(containerOn('db', true));
  expect(generation('db')).toBe(1);
  const writers = await Promise.all([startTask(a, 'db'), startTask(a, 'db')]);
  expect(generation('db')).toBe(2);
  const summary = (await snapshot(a, 'db')).find(({ type }) => type === 'summary');
  expect(summary).toMatchObject({ summary: { clock: a.reported('db')?.lineage?.clock } });
  expect(generation('db')).toBe(3);
  await a.restart(() => a.reports.splice(0));
  expect(generationOf(a.reports[0]?.volumes[0]?.lineage?.clock ?? {})).toBe(4);
  a.volumes.disconnected();
  await expect
    .poll(() => generationOf(a.fixture.engine.volumes.copies.get('db')?.lineage.clock ?? {}), POLL)
    .toBe(5);
  await a.fixture.remove(reader, ...writers);
  await a.restart();
  expect(generation('db')).toBe(5);
});

test('a move leaves a stale copy, on which only standalone containers start', async () => {
  await write('moved');
  await mark('moved', { epoch: 1, stale: 'moved' });
  expect(a.reported('moved')?.lineage?.stale).toBe('moved');
  const commit = { ...(await copyTo(a, b, 'moved')), mark: { epoch: 1 } };
  await b.volumes.handle(commit);
  const committed = b.reported('moved')?.lineage;
  await Promise.all([a.restart(), b.restart()]);
  await b.volumes.handle(commit);
  expect(lineageOf('moved', b)).toEqual(committed);
  await snapshot(a, 'moved');
  await expect(startTask(a, 'moved')).rejects.toThrow('is stale (moved)');
  expect(compareVersions(lineageOf('moved'), lineageOf('moved', b))).toBe('older');
  await a.fixture.remove(await a.fixture.start(containerOn('moved')));
  expect(compareVersions(lineageOf('moved'), lineageOf('moved', b))).toBe('diverged');
  await expect(mark('moved', { epoch: 0 })).rejects.toMatchObject({ code: 'failed_precondition' });
  await mark('moved', { epoch: 2, supersedes: committed?.clock });
  await write('moved');
});

test('a mark that arrives during a start still fences the task', async () => {
  await write('late');
  const start = a.volumes.fence('t1', ['late'], async () => {
    await mark('late', { epoch: 1, stale: 'replaced' });
    await a.fixture.start({ ...containerOn('late'), labels: { [TASK_ID_LABEL]: 't1' } });
  });
  await expect(start).rejects.toMatchObject({ details: { isFenced: true } });
});

test('a volume without a lineage keeps its data id, and the files of another transfer get a new lineage', async () => {
  mkdirSync(a.path('old', 'rows'), { recursive: true });
  const record = { name: 'old', createdAtMs: 1, labels: {}, options: {}, isAnonymous: false };
  await changeRecord(a, 'old', { ...record, copyId: 'c1' });
  expect(lineageOf('old')).toMatchObject({ dataId: 'c1', epoch: 0 });
  await b.volumes.handle({ ...(await copyTo(a, b, 'old')), mark: { epoch: 3, stale: 'incomplete' } });
  await changeRecord(b, 'old', { transferId: 't2', dataId: 'd2' });
  await b.restart();
  const { clock, ...rest } = lineageOf('old', b);
  expect([generationOf(clock), rest]).toEqual([1, { dataId: 'd2', epoch: 0 }]);
});

test('the lineage follows its disk to another host and back in time', async () => {
  await write('disk');
  const [early, file] = [lineageOf('disk'), a.path('disk', '../lineage.json')];
  const saved = readFileSync(file);
  cpSync(a.path('disk', '..'), b.path('disk', '..'), { recursive: true });
  await expect.poll(() => b.reported('disk'), POLL).toEqual(a.reported('disk'));
  await write('disk');
  const late = lineageOf('disk');
  await a.restart(() => writeFileSync(file, saved));
  expect(lineageOf('disk')).toEqual(early);
  await write('disk');
  expect(compareVersions(lineageOf('disk'), late)).toBe('diverged');
  await a.restart(() => rmSync(file));
  expect(compareVersions(lineageOf('disk'), early)).toBe('older');
});

test('an emptied volume is missing until a mark accepts that', async () => {
  await write('lost');
  const [{ dataId }, rows] = [lineageOf('lost'), a.path('lost', 'rows')];
  await a.restart(() => rmSync(rows));
  expect(a.reported('lost')).toMatchObject({ missing: 'empty', hasData: false });
  await a.fixture.remove(await a.fixture.start(containerOn('lost')));
  await expect(startTask(a, 'lost')).rejects.toThrow('is missing');
  await expect(snapshot(a, 'lost')).rejects.toThrow('is missing');
  await expect(copyTo(a, b, 'lost')).rejects.toThrow('is missing');
  rmSync(a.path('lost', '..'), { recursive: true });
  await mark('lost', { epoch: 1, acceptsEmpty: true });
  expect(a.reported('lost')).not.toHaveProperty('missing');
  expect(lineageOf('lost').dataId).not.toBe(dataId);
  await write('lost');
});

test('a disk that is not mounted is noticed, and so is its return', async () => {
  await write('away');
  const before = lineageOf('away');
  const target = a.fixture.engine.volumes.root;
  await a.restart(() => mount({ source: 'tmpfs', target, type: 'tmpfs' }));
  const found = [a.reported('away')?.missing, existsSync(a.path('away', '..'))];
  unmount(target);
  expect(found).toEqual(['absent', false]);
  await expect.poll(() => a.reported('away'), POLL).not.toHaveProperty('missing');
  expect(lineageOf('away')).toEqual(before);
});

test('a writer may empty its volume, but a directory that is replaced under it is missing', async () => {
  await write('spool');
  const first = await startTask(a, 'spool');
  await a.fixture.inside(first, 'rm /data/rows');
  await a.fixture.remove(first);
  await write('spool');
  const second = await startTask(a, 'spool');
  renameSync(a.path('spool'), a.path('spool', '../aside'));
  mkdirSync(a.path('spool'));
  await a.fixture.remove(second);
  expect(a.reported('spool')?.missing).toBe('empty');
});

test('the source of a bind volume is checked', async () => {
  const device = join(a.fixture.root, 'device');
  mkdirSync(device);
  await a.fixture.engine.volumes.create({ name: 'bound', options: { type: 'none', o: 'bind', device } });
  await write('bound');
  rmSync(join(device, 'rows'));
  await expect(startTask(a, 'bound')).rejects.toThrow('is missing');
});

test('a task starts on a full disk, and its generation is kept', async () => {
  const target = a.path('full', '..');
  mkdirSync(target);
  mount({ source: 'tmpfs', target, type: 'tmpfs', data: 'size=64k' });
  try {
    await write('full');
    expect(() => writeFileSync(a.path('full', 'large'), Buffer.alloc(100_000))).toThrow('ENOSPC');
    await write('full');
    await a.restart();
    expect(generation('full')).toBe(3);
  } finally {
    unmount(target);
  }
});
