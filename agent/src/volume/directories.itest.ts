import { randomUUID } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';

import { HOST_RESPONSES, encodeTreeRecord } from '@skep/wire';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { mount, unmount } from '../engine/runtime/system-calls.ts';
import { StateDb } from '../engine/state/state-db.ts';
import { stagingPaths } from '../engine/volume/local/volume-layout.ts';
import { HostQueryHandler } from '../worker/host-queries.ts';
import { containerOn, copyTo, snapshot, startTask, type Commit } from './testing/copy-steps.ts';
import { destroyNodes, startNodePair } from './testing/node-pair.ts';
import type { TestNode } from './testing/test-node.ts';

const POLL = { timeout: 20_000 };
let a: TestNode;
let b: TestNode;

beforeAll(async () => {
  [a, b] = await startNodePair('a', 'b');
});

afterAll(() => destroyNodes(a, b));

function directory(...files: string[]): string {
  const path = join(a.fixture.root, randomUUID(), 'my dätä%');
  mkdirSync(path, { recursive: true });
  files.forEach((file) => writeFileSync(join(path, file), file));
  return path;
}

/** Stages a backup with the files `one` and `two`. */
async function stage(volume: string): Promise<Commit> {
  const saved = directory('one', 'two');
  chownSync(saved, 70, 70);
  chmodSync(saved, 0o750);
  const records = (await snapshot(b, saved)).filter(({ type }) => type !== 'volume' && type !== 'summary');
  const id = { transferId: randomUUID(), volume };
  await a.volumes.stage(
    { kind: 'stageVolume', ...id, format: 'tree' },
    Readable.from([Buffer.concat(records.map(encodeTreeRecord))]),
  );
  return { ask: 'commitVolume', ...id, replace: true, labels: {}, dataId: 'restored' };
}

async function expectRestored({ transferId, volume }: Commit): Promise<void> {
  expect(a.reported(volume)).toMatchObject({ hasData: true, lineage: { dataId: 'restored' } });
  await a.volumes.handle({ ask: 'discardTransfer', transferId });
  expect(readdirSync(volume).sort()).toEqual(['one', 'two']);
  expect(readdirSync(dirname(volume))).toHaveLength(1);
  expect(statSync(volume)).toMatchObject({ uid: 70, mode: 0o40750 });
}

test('a directory is tracked, listed, frozen and forgotten', async () => {
  const path = directory();
  const id = await startTask(a, path, `${path}/below/`);
  await a.fixture.inside(id, 'echo row > /data/rows');
  await expect.poll(() => a.reported(path)?.hasData, POLL).toBe(true);
  for (const node of [a, b]) {
    const found = HOST_RESPONSES.findDirectory.parse(
      await node.volumes.handle({ ask: 'findDirectory', path }),
    );
    expect({ name: path, ...found }).toEqual(a.reported(path));
  }
  const host = new HostQueryHandler(a.fixture.engine, undefined, { volumes: a.volumes });
  expect(await host.handle({ ask: 'volumes', measure: true, withDirectories: true })).toMatchObject([
    { name: path, sizeBytes: 4, dataId: a.reported(path)?.lineage?.dataId, usedBy: [{ containerId: id }] },
  ]);
  const actions: string[] = [];
  a.fixture.engine.events.subscribe(({ action }) => actions.push(action));
  expect(Buffer.concat((await snapshot(a, path)).map(encodeTreeRecord)).includes('skep.lineage')).toBe(false);
  expect(actions).toEqual(['pause', 'unpause']);
  await expect(copyTo(a, b, path)).rejects.toThrow('in use');
  await expect(a.volumes.handle({ ask: 'forgetDirectory', path })).rejects.toThrow('in use');
  await a.fixture.remove(id);
  await a.volumes.handle({ ask: 'forgetDirectory', path });
  expect([a.reported(path), readdirSync(path)]).toEqual([undefined, ['below']]);
});

test('a move overwrites nothing unless asked, and creates missing parents', async () => {
  const path = directory('rows');
  const commit = await copyTo(a, b, path);
  await expect(b.volumes.handle(commit)).rejects.toMatchObject({ code: 'already_exists' });
  rmSync(path, { recursive: true });
  await b.volumes.handle(commit);
  expect(readdirSync(path)).toEqual(['rows']);
  const deep = await stage(join(directory(), 'x/y/z'));
  await a.volumes.handle(deep);
  await expectRestored(deep);
});

test('nodes that see one directory keep their own lineage', async () => {
  const volume = directory('rows');
  await a.volumes.handle({ ask: 'markVolume', volume, mark: { epoch: 5, stale: 'moved' } });
  const { dataId, clock } = a.reported(volume)?.lineage ?? {};
  const commit = {
    ask: 'commitVolume',
    transferId: 't1',
    volume,
    replace: false,
    labels: {},
    dataId,
    clock,
    isInPlace: true,
    mark: { epoch: 1 },
  } as const;
  await b.volumes.handle(commit);
  const committed = b.reported(volume);
  expect(committed).toMatchObject({ copyId: a.reported(volume)?.copyId, lineage: { dataId, epoch: 1 } });
  await b.volumes.handle(commit);
  expect(b.reported(volume)).toEqual(committed);
  await expect(startTask(a, volume)).rejects.toThrow('is stale');
});

test('a removed directory is not created again, and a restore brings it back', async () => {
  const path = directory('rows');
  await a.fixture.remove(await startTask(a, path));
  rmSync(path, { recursive: true });
  await expect(startTask(a, path)).rejects.toThrow('is missing');
  expect(existsSync(path)).toBe(false);
  const commit = await stage(path);
  expect(a.reported(path)?.missing).toBe('absent');
  await a.volumes.handle(commit);
  await expectRestored(commit);
});

test('a commit keeps a symbolic link, and waits for a container that is set up', async () => {
  const link = join(directory(), 'link');
  symlinkSync(directory('old'), link);
  const commit = await stage(link);
  const { id } = await a.fixture.engine.containers.create(containerOn(link));
  await a.fixture.engine.containers.prepare(id);
  await expect(a.volumes.handle(commit)).rejects.toThrow('still in use');
  await a.fixture.remove(id);
  await a.volumes.handle(commit);
  await expectRestored(commit);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
});

test.each([0, 1, 2, 3])(
  'a commit on a mount point that crashed after %i renames is finished',
  async (count) => {
    const target = directory();
    mount({ source: 'tmpfs', target, type: 'tmpfs' });
    try {
      writeFileSync(join(target, 'old'), 'old');
      await expect(stage(dirname(target))).rejects.toThrow('contains the mount point');
      const commit = await stage(target);
      expect(Buffer.concat((await snapshot(a, target)).map(encodeTreeRecord)).includes('.skep-')).toBe(false);
      let replaced = '';
      const { data } = stagingPaths(a.fixture.engine.volumes.root, commit);
      const put = vi.spyOn(StateDb.prototype, 'put').mockImplementation(async function crash(
        this: StateDb,
        ...write
      ) {
        put.mockRestore();
        await this.put(...write);
        replaced = join(dirname(data), `replaced-${(write[2] as { swapId: string }).swapId}`);
        throw new Error('crash');
      });
      await expect(a.volumes.handle(commit)).rejects.toThrow('crash');
      await a.restart(() => {
        const partial = `${replaced}.partial`;
        mkdirSync(partial);
        const renames = [
          [`${target}/old`, `${partial}/old`],
          [partial, replaced],
          [`${data}/one`, `${target}/one`],
        ] as const;
        renames.slice(0, count).forEach(([from, to]) => renameSync(from, to));
      });
      await expectRestored(commit);
    } finally {
      unmount(target);
    }
  },
);

test('a single file and the data root are refused', async () => {
  const file = join(directory('app.db'), 'app.db');
  await expect(snapshot(a, file)).rejects.toThrow('is a single file');
  await expect(stage(file)).rejects.toThrow('is a single file');
  await a.volumes.track([file]);
  expect(await a.volumes.handle({ ask: 'findDirectory', path: file })).toMatchObject({ storage: 'device' });
  expect((await a.volumes.directories()).map(({ name }) => name)).not.toContain(file);
  const link = join(directory(), 'link');
  symlinkSync(join(a.fixture.root, 'data/engine'), link);
  await expect(stage(link)).rejects.toThrow('overlaps the data root');
});

test.each(['server:/files', '/srv/files'])('a hung mount of %s blocks no other directory', async (source) => {
  const [target, healthy] = [directory(), directory('rows')];
  const links = ['a', 'b', 'c', 'd', 'e'].map((name) => join(dirname(target), name));
  links.forEach((link) => symlinkSync(target, link));
  await a.volumes.track([...links, healthy]);
  // A FUSE mount without a server.
  const fd = openSync('/dev/fuse', 'r+');
  mount({
    source,
    target,
    type: 'fuse',
    data: `fd=${String(fd)},rootmode=40000,user_id=0,group_id=0`,
  });
  try {
    await expect(a.volumes.handle({ ask: 'findDirectory', path: target })).rejects.toThrow('did not respond');
    rmSync(join(healthy, 'rows'));
    await expect.poll(() => a.reported(healthy)?.missing, POLL).toBe('empty');
  } finally {
    closeSync(fd);
    unmount(target);
  }
});
