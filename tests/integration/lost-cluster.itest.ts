import { chmodSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { serveS3 } from '@skep/controlplane/testing';
import { must, mustCall } from '@skep/lab';
import { beforeAll, expect, test, vi } from 'vitest';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/**
 * Every host loses its disk and is reinstalled with the same name and address. The tests run in order and share state.
 */
const fixture = new LabFixture({ hosts: 2, managers: 1 });
vi.setConfig({ testTimeout: 200_000 });
const { folder } = fixture;

const passphrase = (): string[] => ['--passphrase-file', join(folder, 'passphrase')];

beforeAll(async () => {
  mkdirSync(join(folder, 'backups'));
  // Managers run as a dedicated user.
  chmodSync(folder, 0o755);
  chmodSync(join(folder, 'backups'), 0o777);
  writeFileSync(join(folder, 'passphrase'), 'only for this test, of course\n');
  mkdirSync(join(folder, 'db'));
  writeFileSync(join(folder, 'db', 'Dockerfile'), `FROM ${fixture.image}\nRUN echo built >/built\n`);
  const db = {
    build: 'db',
    command: ['sleep', '9999'],
    stop_signal: 'SIGKILL',
    volumes: ['data:/data'],
    deploy: { update_config: { monitor: '1s' }, placement: { constraints: ['node.hostname == h2'] } },
  };
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services: { db }, volumes: { data: {} } }));
  await fixture.swarmOk('h1', 'stack', 'deploy', '-c', join(folder, 'compose.yaml'), 'shop');
  await fixture.swarmOk('h1', 'exec', 'shop_db', 'sh', '-c', 'echo orders >/data/orders');
  const schedule = ['--interval', '24h', '--directory', join(folder, 'backups'), '--volumes', '--images'];
  await fixture.swarmOk('h1', 'backup', 'schedule', ...schedule, ...passphrase());
  await fixture.swarmOk('h1', 'backup', 'run');
}, 200_000);

async function reinstall(name: string): Promise<void> {
  await fixture.lab.crash(name);
  const { dataRoot } = fixture.lab.host(name).paths;
  for (const entry of readdirSync(dataRoot)) {
    rmSync(join(dataRoot, entry), { recursive: true });
  }
  await fixture.lab.start(name);
}

async function joinWorker(): Promise<void> {
  const token = await fixture.swarmOk('h1', 'join-token', '-q', 'worker');
  await fixture.dockerOk('h2', 'swarm', 'join', '--token', token, '10.88.0.1:2377');
  await fixture.lab.waitReady(2);
}

test('a restored cluster suspends its services and backups until the volumes are restored', async () => {
  const newest = (await fixture.swarmOk('h1', 'backup', 'ls', '--quiet')).split('\n')[0] ?? '';
  await Promise.all(['h1', 'h2'].map(reinstall));
  const file = join(folder, 'backups', newest);
  await fixture.swarmOk('h1', 'restore', file, ...passphrase(), '--advertise-addr', '10.88.0.1');
  await joinWorker();

  await fixture.waitReplicas('h1', 'shop_db', '0/1');
  await expect
    .poll(async () => (await fixture.swarm('h1', 'why', 'shop_db')).stdout, {
      timeout: 60_000,
      interval: 500,
    })
    .toContain('swarm recover');
  expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('Scheduled backups are paused');
  expect(await fixture.dockerOk('h2', 'volume', 'ls', '--quiet')).toBe('');
});

test('one command restores the image and the volume, and backups resume', async () => {
  await fixture.swarmOk('h1', 'recover', '--yes');
  expect(await fixture.swarmOk('h1', 'exec', 'shop_db', 'cat', '/built', '/data/orders')).toBe(
    'built\norders',
  );
  // The lost manager may have volumes that no backup has, until it is removed.
  const { exitCode, stderr } = await fixture.swarm('h1', 'backup', 'run');
  expect(exitCode).toBe(6);
  await fixture.dockerOk('h1', 'node', 'rm', /missing the volumes of (\w+)/.exec(stderr)?.[1] ?? '');
  expect(await fixture.swarmOk('h1', 'backup', 'run')).toContain('h2/shop_data');
  expect((await fixture.swarm('h1', 'doctor')).stdout).not.toContain('backups are paused');
});

test('the endpoint of 0.2.0 restores a volume', async () => {
  const restored = await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'POST',
    path: '/api/v1/cluster/backups/restore-volume',
    body: { volume: 'shop_data', toNode: 'h1', toVolume: 'copy' },
  });
  expect(restored).toMatchObject({ isDone: true, volume: 'copy' });
  const read = ['run', '--rm', '--volume', 'copy:/data', fixture.image, 'cat', '/data/orders'];
  expect(await fixture.dockerOk('h1', ...read)).toBe('orders');
});

/** Serves the same bucket with a new endpoint and new credentials each time, in the client's namespace. */
async function serveBucket(prefix: string): Promise<{ flags: string[]; stop: () => Promise<void> }> {
  const { bucket, stop } = await serveS3(join(folder, 's3'), {
    address: '10.88.0.200',
    prefix: fixture.lab.client([]),
  });
  writeFileSync(join(folder, 'secret'), bucket.secretAccessKey);
  const credentials = ['--access-key', bucket.accessKeyId, '--secret-key-file', join(folder, 'secret')];
  return {
    flags: ['--s3', bucket.endpoint, '--bucket', bucket.bucket, '--prefix', prefix, ...credentials],
    stop,
  };
}

test('a lost cluster needs only the bucket and the passphrase', async () => {
  const former = await serveBucket('skep/');
  const schedule = ['--interval', '24h', '--volumes', 'shop_data', '--images', ...former.flags];
  await fixture.swarmOk('h1', 'backup', 'schedule', ...schedule);
  await fixture.swarmOk('h1', 'backup', 'run');
  await fixture.swarmOk('h1', 'exec', 'shop_db', 'sh', '-c', 'echo newest >/data/orders');
  await fixture.swarmOk('h1', 'backup', 'run');
  await Promise.all(['h1', 'h2'].map(reinstall));
  await former.stop();
  rmSync(join(folder, 'backups'), { recursive: true });

  renameSync(join(folder, 's3/backups/skep'), join(folder, 's3/backups/moved'));
  const { flags } = await serveBucket('moved/');
  const swarm = [process.execPath, SWARM_CLI, '--host', `unix://${fixture.lab.host('h1').paths.apiSocket}`];
  const withBucket = (...args: string[]): Promise<string> =>
    must(fixture.lab.client([...swarm, ...args, ...flags]));
  expect(await withBucket('backup', 'browse')).toMatch(/\.backup .* 1 +good/);
  await withBucket('backup', 'extract', 'shop_data', '-o', join(folder, 'data.tar'), ...passphrase());
  expect(await must(['tar', '-xOf', join(folder, 'data.tar'), './orders'])).toContain('newest');

  await withBucket('restore', '--advertise-addr', '10.88.0.1', ...passphrase());
  await joinWorker();
  await fixture.swarmOk('h1', 'recover', '--yes');
  expect(await fixture.swarmOk('h1', 'exec', 'shop_db', 'cat', '/built', '/data/orders')).toBe(
    'built\nnewest',
  );
  expect(await fixture.swarmOk('h1', 'backup', 'run')).toContain('h2/shop_data');
});
