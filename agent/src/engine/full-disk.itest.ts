import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { until } from '@skep/kernel/testing';
import { buildTar } from '@skep/oci/testing';
import { afterEach, describe, expect, test } from 'vitest';
import { z } from 'zod';

import { IdentityStore, type MembershipState } from '../cluster/identity-store.ts';
import { StateFile } from '../network/state/state-file.ts';
import { WorkerStore } from '../worker/state/worker-store.ts';
import { EngineFixture } from './testing/engine-fixture.ts';

/*
 * Checks that swarmd's stores open, accept changes and delete objects on a full disk, and flush once space is
 * available. Each test fills a small filesystem to its last block or inode.
 */

const FILL_BLOCKS = 'cat /dev/zero >>big; i=0; while echo x >small$$-$i; do i=$((i+1)); done';
const FILL_INODES = 'i=0; while true >empty$$-$i; do i=$((i+1)); done';
const DISKS = [
  { name: 'tmpfs without blocks', mount: 'mount -t tmpfs -o size=32m tmpfs disk', fill: FILL_BLOCKS },
  { name: 'tmpfs without inodes', mount: 'mount -t tmpfs -o nr_inodes=1500 tmpfs disk', fill: FILL_INODES },
  {
    name: 'ext4 with 1 KiB blocks',
    mount: 'truncate -s 40M image && mkfs.ext4 -q -b 1024 -m 0 image && mount -o loop image disk',
    fill: `${FILL_BLOCKS}; sync -f .; ${FILL_BLOCKS}`,
  },
];

let outside = '';
let fixture: EngineFixture | undefined;

afterEach(async () => {
  const left = await fixture?.destroy();
  fixture = undefined;
  spawnSync('umount', ['--lazy', join(outside, 'disk')]);
  rmSync(outside, { recursive: true, force: true });
  expect(left ?? []).toEqual([]);
});

describe.each(DISKS)('$name', ({ mount, fill: script }) => {
  /** Mounts the filesystem. Returns undefined if it needs a loop device and the host has none. */
  function makeDisk(): { readonly root: string; fill(): void; refill(): void; free(): void } | undefined {
    outside = mkdtempSync(join(tmpdir(), 'skep-full-'));
    const root = join(outside, 'disk');
    mkdirSync(root);
    if (mount.includes('loop') && !existsSync('/dev/loop-control')) {
      return undefined;
    }
    execFileSync('sh', ['-c', mount], { cwd: outside });
    const filler = join(root, 'filler');
    mkdirSync(filler);
    return {
      root,
      fill: () => {
        spawnSync('sh', ['-c', script], { cwd: filler });
        const { bavail, ffree } = statfsSync(root);
        expect(Math.min(bavail, ffree)).toBeLessThan(8);
      },
      refill: () => spawnSync('sh', ['-c', script], { cwd: filler }),
      free: () => rmSync(filler, { recursive: true }),
    };
  }

  test('the engine opens, and stops and removes a container, a volume and an image', async ({ skip }) => {
    const disk = makeDisk() ?? skip('no loop devices');
    fixture = await EngineFixture.create({ dataRoot: disk.root });
    await fixture.loadBusybox();
    await fixture.engine.volumes.create({ name: 'data' });
    const spec = { image: 'busybox', network: { mode: 'none' }, cmd: ['sleep', '1000'] } as const;
    const { id } = await fixture.engine.containers.create(spec);
    await fixture.engine.containers.start(id);
    await fixture.close();
    // The worst case: other programs have taken the reserve as well.
    rmSync(join(disk.root, 'engine/state.db.reserve'));
    disk.fill();
    const engine = await fixture.open();
    const steps = [
      () => engine.containers.stop(id, { timeoutSeconds: 0 }),
      () => engine.volumes.remove('data'),
      () => engine.containers.remove(id, {}),
      () => engine.images.remove('busybox', {}),
    ];
    for (const step of steps) {
      disk.refill();
      await step();
    }
    disk.free();
    await fixture.close();
    const next = await fixture.open();
    const lists = [
      await next.containers.list({ all: true }),
      await next.volumes.list(),
      await next.images.list(),
    ];
    expect(lists).toEqual([[], [], []]);
  });

  test('a build that fills the disk fails, and frees the space for the next build', async ({ skip }) => {
    const disk = makeDisk() ?? skip('no loop devices');
    fixture = await EngineFixture.create({ dataRoot: disk.root });
    await fixture.loadBusybox();
    const { builds, images } = fixture.engine;
    const build = (command: string) =>
      builds.build({
        source: { kind: 'archive', archive: Readable.from([buildTar([])]) },
        dockerfileText: `FROM busybox\nRUN ${command}`,
        networkMode: 'none',
      });
    await expect(build(`${script}; true`)).rejects.toThrow(/no space left|disk.* full/i);
    expect(await images.list()).toHaveLength(1);
    await until(() => Math.min(statfsSync(disk.root).bavail, statfsSync(disk.root).ffree) > 200);
    await build('echo small > /file');
    expect(await images.list()).toHaveLength(2);
  });

  test('worker, network and membership state wait in memory and are written later', async ({ skip }) => {
    const disk = makeDisk() ?? skip('no loop devices');
    const database = join(disk.root, 'worker/worker.db');
    const status = (state: 'running' | 'failed') => ({ state, atMs: 1, message: 'x'.repeat(5000) });
    const first = new WorkerStore(database);
    first.saveStatuses([{ taskId: 'a', status: status('running') }]);
    first.close();
    const network = new StateFile(disk.root, 'cluster.json', z.string());
    network.write('old', { isDurable: true });
    const identity = new IdentityStore(join(disk.root, 'node'), 0);
    const state = (nodeId: string): MembershipState => ({
      v: 1,
      nodeId,
      clusterId: 'c',
      role: 'worker',
      managers: [],
      advertiseAddr: '10.0.0.1',
      dataPathPort: 4789,
      listenAddr: '',
    });
    const tls = (age: string) => ({ certificatePem: age, keyPem: age, caPem: 'ca' });
    await identity.writeState(state('old'));
    await identity.writeTls(tls('old'));
    const stored = async (): Promise<unknown[]> => {
      const reader = new IdentityStore(join(disk.root, 'node'), 0);
      return [await reader.readState(), await reader.readTls(), network.read()];
    };
    disk.fill();

    const store = new WorkerStore(database);
    expect([...store.loadStatuses().keys()]).toEqual(['a']);
    store.saveStatuses([{ taskId: 'b', status: status('failed') }]);
    store.markAcked(['b']);
    store.forgetTask('a');
    const statuses = new Map([['b', { status: status('failed'), isAcked: true }]]);
    expect(store.loadStatuses()).toEqual(statuses);
    const large = 'new'.repeat(10_000);
    expect(() => network.write(large, { isDurable: true, mustSucceed: true })).toThrow('ENOSPC');
    network.write(large, { isDurable: true });
    await identity.writeState(state('new'));
    await identity.writeTls(tls('new'));
    expect([await identity.readState(), await identity.readTls()]).toEqual([state('new'), tls('new')]);
    expect(await stored()).toEqual([state('old'), tls('old'), 'old']);

    disk.free();
    await until('the files are written', async () => !JSON.stringify(await stored()).includes('old'));
    expect(await stored()).toEqual([state('new'), tls('new'), large]);
    const log = `${database}-wal`;
    await until('the database is written', () => existsSync(log) && readFileSync(log).includes('failed'));
    store.close();
    const next = new WorkerStore(database);
    expect(next.loadStatuses()).toEqual(statuses);
    next.close();
  });
});
