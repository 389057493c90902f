import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { volumeStorageOf } from '@skep/model';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { EngineFixture } from '../engine/testing/engine-fixture.ts';
import { HostPaths } from '../engine/volume/disk/host-paths.ts';

/** The test starts the kernel's NFS server, so it only runs in the virtual machine of `npm run vm`. */
const isInVirtualMachine = process.env['SKEP_BOOT'] !== undefined;

const system = (script: string): string => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });

describe.skipIf(!isInVirtualMachine)('a volume on an NFS server', () => {
  let share = '';
  let first: EngineFixture;
  let second: EngineFixture;

  beforeAll(async () => {
    share = mkdtempSync('/var/lib/skep-nfs-');
    system(`
      modprobe nfsd
      mount -t nfsd nfsd /proc/fs/nfsd
      exportfs -o rw,no_root_squash,no_subtree_check,fsid=0 127.0.0.1:${share}
      rpc.mountd --no-nfs-version 3
      rpc.nfsd --no-nfs-version 3 --lease-time 10 --grace-time 10 2`);
    first = await EngineFixture.create();
    await first.loadBusybox();
    second = await EngineFixture.create();
    await second.loadBusybox();
  });

  afterAll(async () => {
    expect([...(await first.destroy()), ...(await second.destroy())]).toEqual([]);
    system('rpc.nfsd 0; exportfs -ua');
    rmSync(share, { recursive: true });
  });

  const start = (fixture: EngineFixture): Promise<string> =>
    fixture.start({
      image: 'busybox',
      network: { mode: 'none' },
      cmd: ['sleep', '1000'],
      mounts: [
        {
          type: 'volume',
          source: 'shared',
          target: '/data',
          driverOptions: { type: 'nfs', device: ':/', o: 'addr=127.0.0.1,nfsvers=4' },
        },
      ],
    });

  test('has the same data on another host, binds no task, and keeps its files when it is removed', async () => {
    const writer = await start(first);
    await first.inside(writer, 'echo row >/data/orders');
    await first.remove(writer);
    const { options, labels } = await first.engine.volumes.inspect('shared');
    expect(volumeStorageOf(options, labels)).toBe('network');
    await first.engine.volumes.remove('shared');
    expect(readFileSync(join(share, 'orders'), 'utf8')).toBe('row\n');

    const reader = await start(second);
    expect(await second.inside(reader, 'cat /data/orders; grep -c " /data nfs4 " /proc/mounts')).toBe(
      'row\n1\n',
    );
    await second.remove(reader);
  });

  test('a data directory on an NFS mount of the host is network storage', async () => {
    const mountPoint = `${share}.mount`;
    mkdirSync(mountPoint);
    system(`mount -t nfs4 127.0.0.1:/ ${mountPoint}`);
    try {
      expect(existsSync(join(mountPoint, 'orders'))).toBe(true);
      expect(await new HostPaths().inspect(mountPoint)).toMatchObject({
        identity: { isNetwork: true },
        hasData: true,
      });
    } finally {
      system(`umount ${mountPoint}; rmdir ${mountPoint}`);
    }
  });
});
