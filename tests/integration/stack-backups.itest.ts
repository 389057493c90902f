import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { waitUntil } from '@skep/lab';

import { databaseCheck, databaseService, psql } from './database-stack.ts';
import { LabFixture } from './lab-fixture.ts';

/** Backs up, restores and drills a stack with PostgreSQL and a data directory. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 3, managers: 3 });
vi.setConfig({ testTimeout: 200_000 });
const WAIT = { timeoutMs: 60_000, everyMs: 500 };
const uploads = join(fixture.folder, 'uploads');
const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const on = (host: string): object => ({
  placement: { constraints: [`node.hostname == ${host}`] },
  update_config: { monitor: '1s' },
});
/** Passes only on the restored rows and without a network. It then destroys the rows. */
const CHECK = databaseCheck(
  '[ $(psql -h /data -Atc "select sum(id) from orders") = 1 ]; [ ! -e /sys/class/net/eth0 ]; psql -h /data -c "drop table orders"',
);

/** Each migration and each start of `web` appends a line to `./uploads/log`. */
async function deploy(version: string): Promise<void> {
  const file = join(fixture.folder, 'compose.yaml');
  const web = {
    image: fixture.image,
    command: ['sh', '-c', `echo start ${version} $$(cat /run/secrets/key) >>/uploads/log; exec sleep 9999`],
    pre_start: [{ command: ['sh', '-c', `echo migrate ${version} >>/uploads/log`] }],
    stop_signal: 'SIGKILL',
    ports: ['8080:80'],
    secrets: ['key'],
    volumes: ['./uploads:/uploads'],
    depends_on: ['db'],
    deploy: { ...on('h2'), labels: { 'skep.backup.check': 'grep "$$(cat /run/secrets/key)" /uploads/log' } },
  };
  const db = {
    ...databaseService(fixture.image),
    deploy: { ...on('h3'), labels: { 'skep.backup.check': CHECK } },
  };
  writeFileSync(join(fixture.folder, 'key'), `key-${version}`);
  writeFileSync(
    file,
    JSON.stringify({ services: { db, web }, volumes: { data: {} }, secrets: { key: { file: './key' } } }),
  );
  await swarm('stack', 'deploy', '-c', file, 'shop');
}

async function sql(stack: string, query: string): Promise<string> {
  const exec = (text: string): string[] => ['exec', `${stack}_db`, ...psql(text)];
  await waitUntil(
    'the database is up',
    async () => (await fixture.swarm('h1', ...exec('select 1'))).exitCode === 0,
    WAIT,
  );
  return swarm(...exec(query));
}

const logIn = (directory: string): string[] =>
  readFileSync(join(directory, 'log'), 'utf8').trim().split('\n');

async function expectRestored(stack: string, directory = uploads): Promise<void> {
  expect(await sql(stack, 'select sum(id) from orders')).toBe('1');
  expect(logIn(directory)).toEqual(['migrate v1', 'start v1 key-v1', 'start v1 key-v1']);
}

const scratchOn = async (host: string): Promise<boolean> =>
  (await fixture.dockerOk(host, 'volume', 'ls', '-q')).includes('skep-drill');
const killLeader = async (): Promise<void> => fixture.lab.host(await fixture.leader('h1')).killManager();

test('backs up a stack', async () => {
  const [folder, passphrase] = [join(fixture.folder, 'backups'), join(fixture.folder, 'passphrase')];
  mkdirSync(folder);
  chmodSync(fixture.folder, 0o755);
  chmodSync(folder, 0o777);
  writeFileSync(passphrase, 'only for this test, of course\n');
  await swarm(
    'backup',
    'schedule',
    '--interval',
    '6h',
    '--directory',
    folder,
    '--passphrase-file',
    passphrase,
  );
  await deploy('v1');
  await sql('shop', 'create table orders (id int); insert into orders values (1)');
  expect(await swarm('stack', 'backup', 'shop')).toContain('shop_data');
  await sql('shop', 'insert into orders values (2)');
  await deploy('v2');
});

test('a drill runs the checks on scratch volumes, and removes them', async () => {
  expect(await swarm('backup', 'drill')).toContain('passed');
  expect(await sql('shop', 'select sum(id) from orders')).toBe('3');
  expect([await scratchOn('h2'), await scratchOn('h3')]).toEqual([false, false]);
});

test('the next leader removes the scratch volumes of an interrupted drill', async () => {
  await swarm('service', 'update', '--label-add', 'skep.backup.check=sleep 999', 'shop_web');
  const drill = fixture.swarm('h1', 'backup', 'drill');
  await waitUntil(
    'the check runs',
    async () => (await fixture.dockerOk('h2', 'ps')).includes('shop_web.run'),
    WAIT,
  );
  await killLeader();
  await drill;
  await waitUntil('the scratch volume is gone', async () => !(await scratchOn('h2')), WAIT);
  await fixture.lab.waitReady(3);
});

test('restores a copy without touching the original', async () => {
  const before = logIn(uploads);
  expect(await swarm('stack', 'restore', 'shop', '--as', 'old')).toContain('leave out port 8080/tcp');
  await expectRestored('old', `${uploads}.skep-old`);
  expect(await sql('shop', 'select sum(id) from orders')).toBe('3');
  expect(logIn(uploads)).toEqual(before);
  expect(
    await fixture.dockerOk('h3', 'volume', 'ls', '-q', '-f', 'label=com.docker.stack.namespace=old'),
  ).toBe('old_data');

  const body = ['--detach', '--no-resolve-image', '--stop-signal=KILL', '--publish=8081:80', fixture.image];
  await fixture.dockerOk(
    'h1',
    'service',
    'create',
    '--name=live',
    ...body,
    'sh',
    '-c',
    'echo ok >/tmp/index.html; exec httpd -f -h /tmp',
  );
  const reaches = async (service: string): Promise<boolean> =>
    (
      await fixture.swarm(
        'h1',
        'exec',
        service,
        'timeout',
        '3',
        'wget',
        '-Y',
        'off',
        '-qO-',
        'http://10.88.0.1:8081/',
      )
    ).exitCode === 0;
  await waitUntil('the original reaches the published port', () => reaches('shop_web'), WAIT);
  expect(await reaches('old_web')).toBe(false);
  await swarm('stack', 'unquarantine', 'old');
  await waitUntil('the copy reaches the published port', () => reaches('old_web'), WAIT);
  await swarm('service', 'rm', 'live');
  await swarm('stack', 'rm', 'old');
});

test('restores data, revision and secret across a leader change, after a confirmation', async () => {
  expect((await fixture.swarm('h1', 'stack', 'restore', 'shop')).stderr).toContain('--yes');
  const leader = fixture.lab.host(await fixture.leader('h1'));
  await swarm('stack', 'restore', 'shop', '--yes', '--detach');
  await leader.killManager();
  await fixture.lab.waitReady(3);
  await swarm('stack', 'restore', 'shop', '--status');
  await expectRestored('shop');
  await deploy('v2');
  expect(logIn(uploads).slice(3)).toEqual(['migrate v2', 'start v2 key-v2']);
});

test('restores a removed stack whose node is lost', async () => {
  await swarm('stack', 'rm', 'shop');
  await fixture.lab.crash('h3');
  await waitUntil(
    'h3 is down',
    async () => /h3 +Down/i.test((await fixture.docker('h1', 'node', 'ls')).stdout),
    WAIT,
  );
  await swarm('stack', 'restore', 'shop', '--yes');
  await expectRestored('shop');
});

test.each([
  ['echo waiting; sleep 999', /could not run: .*timeout: waiting/, false],
  ['echo no rows; exit 3', /failed with exit code 3: no rows/, true],
])('a drill reports the check "%s"', async (command, message, isDamaged) => {
  const labels = ['--label-add', `skep.backup.check=${command}`, '--label-add', 'skep.backup.timeout=5s'];
  await swarm('service', 'update', ...labels, 'shop_web');
  const { stdout, stderr } = await fixture.swarm('h1', 'backup', 'drill');
  expect(stdout + stderr).toMatch(message);
  expect((await swarm('backup', 'ls')).includes('drill failed')).toBe(isDamaged);
});
