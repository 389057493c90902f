import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { UPGRADE_LABEL } from '@skep/model';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let file: Buffer;

beforeAll(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  const folder = mkdtempSync(join(tmpdir(), 'skep-upgrade-'));
  mkdirSync(join(folder, 'skep-1.2.0-linux-x64/files'), { recursive: true });
  const archive = join(folder, 'skep.tar.gz');
  expect(spawnSync('tar', ['-czf', archive, '-C', folder, 'skep-1.2.0-linux-x64']).status).toBe(0);
  file = readFileSync(archive);
  rmSync(folder, { recursive: true });
  cluster.commit((tx) => {
    tx.create('node', {
      id: 'w1',
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '' },
      description: {
        hostname: 'worker-1',
        platform: { architecture: 'x86_64' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '1.1.0', labels: { [UPGRADE_LABEL]: 'tar' } },
      },
    });
  });
});

afterAll(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

test('an administrator uploads a package through a follower, then plans, starts and cancels an upgrade; an operator can only read it', async () => {
  const admin = follower.client(await leader.bearer('admin'));
  const operator = follower.client(await leader.bearer('operator'));
  const digest = createHash('sha256').update(file).digest('hex');
  const upload = (offset: number, end: number) =>
    admin.call('uploadUpgradePackage', {
      params: { digest },
      body: { sizeBytes: file.length, offset, data: file.subarray(offset, end).toString('base64') },
    });
  const body = { packages: [digest] };
  expect(await upload(0, 50)).toEqual({ receivedBytes: 50 });
  await expect(admin.call('planUpgrade', { body })).rejects.toThrow('does not have the package');
  expect(await upload(50, file.length)).toMatchObject({ package: { version: '1.2.0', kind: 'tar' } });

  const plan = await admin.call('planUpgrade', { body });
  expect(plan.nodes).toMatchObject([{ name: 'worker-1', version: '1.1.0', package: { digest } }]);
  expect(plan.missing.length).toBe(2);
  await expect(admin.call('beginUpgrade', { body })).rejects.toThrow('--skip-missing');
  const begin = { body: { ...body, skipMissing: true } };
  await expect(operator.call('beginUpgrade', begin)).rejects.toMatchObject({ code: 'permission_denied' });
  await admin.call('beginUpgrade', begin);

  const { item } = await operator.call('getUpgrade');
  expect(item).toMatchObject({
    state: 'running',
    nodes: [{ name: 'worker-1', step: 'waiting', version: '1.1.0', targetVersion: '1.2.0' }],
  });
  await expect(admin.call('resumeUpgrade')).rejects.toMatchObject({ code: 'failed_precondition' });
  expect((await admin.call('cancelUpgrade')).item.state).toBe('cancelled');
  expect(cluster.first.historyAfter(0).map(({ record }) => record)).toContainEqual(
    expect.objectContaining({ action: 'upgrade.begin', detail: 'to 1.2.0' }),
  );
});
