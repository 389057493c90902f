import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { containerOn } from '../testing/copy-steps.ts';
import { destroyNodes, startNodePair } from '../testing/node-pair.ts';
import {
  configure,
  pair,
  prepareTask,
  QUOTA_EXCEEDED,
  runHostScript,
  setPath,
  statusOf,
  sync,
  volumeRoot,
} from '../testing/set-steps.ts';
import type { TestNode } from '../testing/test-node.ts';

const MIB = 1024 * 1024;
/** Their volumes are on a small ext4 disk, and on Btrfs. */
let small: TestNode;
let native: TestNode;

function mountDisk(node: TestNode, type: string): Promise<void> {
  return node.restart(() => {
    const image = join(node.fixture.root, 'disk');
    execFileSync('truncate', ['-s', '256M', image]);
    execFileSync(`mkfs.${type}`, ['-q', image], { stdio: 'ignore' });
    execFileSync('mount', ['-o', 'loop', image, volumeRoot(node)]);
  });
}

beforeAll(async () => {
  [small, native] = await startNodePair('small', 'native');
  await Promise.all([mountDisk(small, 'ext4'), mountDisk(native, 'btrfs')]);
});

afterAll(async () => {
  for (const node of [small, native]) {
    await Promise.all(
      (await node.fixture.engine.containers.list({ all: true })).map(({ id }) => node.fixture.remove(id)),
    );
    await node.restart(() => {
      runHostScript(node, 'dissolve_volume_sets');
      execFileSync('rm', ['-rf', '--one-file-system', join(volumeRoot(node), '.sets')]);
      execFileSync('umount', ['--lazy', volumeRoot(node)]);
    });
  }
  await destroyNodes(small, native);
});

test("a set uses the host's own Btrfs, as a standby and as a primary with a limit", async () => {
  const setId = await prepareTask(small, ['db']);
  await pair(small, native, setId, 1);
  for (const text of ['one', 'two']) {
    writeFileSync(small.path('db', 'f'), text);
    await sync(native, setId);
  }
  const volumes = [{ name: 'db' }];
  await native.volumes.handle({
    ask: 'promoteSet',
    setId,
    revision: 2,
    transferId: randomUUID(),
    volumes,
    replace: false,
  });
  await configure(native, setId, 2, { type: 'primary', term: 2, standbyIds: [], sizeBytes: MIB });
  expect([readFileSync(native.path('db', 'f'), 'utf8'), existsSync(setPath(native, setId, 'image'))]).toEqual(
    ['two', false],
  );
  expect(() => writeFileSync(native.path('db', 'large'), Buffer.alloc(4 * MIB))).toThrow(QUOTA_EXCEEDED);
  await Promise.all([small, native].map((node) => node.fixture.engine.volumes.remove('db')));
  expect(existsSync(setPath(native, setId))).toBe(false);
});

test('a set loses no acknowledged write when the disk fills under its image, and recovers', async () => {
  const setId = await prepareTask(small, ['full']);
  const container = await small.fixture.start({ ...containerOn('full'), stopSignal: 'SIGKILL' });
  await pair(small, native, setId, 1);
  await sync(native, setId);
  await sync(native, setId);
  const content = randomBytes(64 * 1024);
  const ballast = join(volumeRoot(small), '.ballast');
  const acknowledged: string[] = [];
  const writeUntilFailure = (): void => {
    for (;;) {
      const path = small.path('full', String(acknowledged.length));
      writeFileSync(path, content, { flush: true });
      acknowledged.push(path);
      if (acknowledged.length === 3) {
        spawnSync('dd', ['if=/dev/zero', `of=${ballast}`, 'bs=64k', 'conv=fsync']);
      }
    }
  };
  expect(writeUntilFailure).toThrow(/ENOSPC|EIO|EROFS/);
  spawnSync('sync', ['-f', small.path('full')]);
  expect(await statusOf(small, setId)).toMatchObject({
    freeBytes: 0,
    error: expect.stringContaining('read-only') as unknown,
  });
  await expect(sync(native, setId)).rejects.toThrow('read-only');

  rmSync(ballast);
  await expect.poll(async () => (await statusOf(small, setId))?.error).toBeUndefined();
  await expect
    .poll(() => small.fixture.inside(container, 'echo ok > /data/new && cat /data/new'))
    .toBe('ok\n');
  expect(acknowledged.filter((path) => !readFileSync(path).equals(content))).toEqual([]);
});
