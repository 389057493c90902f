import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { run, waitUntil } from '@skep/lab';
import { beforeAll, expect, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

/** One task with a volume and a data directory always gets the newest copy of both. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 3, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 240_000 });

const { folder } = fixture;
/** Each host mounts its own disk here. */
const CHECKOUT = join(folder, 'checkout');
const DATA = join(CHECKOUT, 'data');
const STATE = join(folder, 'state.backup');
const PASSPHRASE = ['--passphrase-file', join(folder, 'passphrase')];

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);

async function onHost(host: string, ...argv: string[]): Promise<void> {
  expect(await run(fixture.lab.host(host).enter(argv))).toMatchObject({ exitCode: 0 });
}

const mountDisk = (host: string): Promise<void> =>
  onHost(host, 'mount', '--bind', join(folder, host), CHECKOUT);

async function waitForOutput(pattern: RegExp, ...args: string[]): Promise<void> {
  const matches = async () => pattern.test((await fixture.swarm('h1', ...args)).stdout);
  await waitUntil(`swarm ${args.join(' ')} prints ${String(pattern)}`, matches, {
    timeoutMs: 90_000,
    everyMs: 500,
  });
}

const write = (value: string) => swarm('exec', 'shop_db', 'sh', '-c', `echo ${value} | tee /d/rows /v/rows`);

async function expectData(value: string, host: string): Promise<void> {
  await waitForOutput(new RegExp(`^${host}$`, 'm'), 'exec', 'shop_db', 'hostname');
  expect(await swarm('exec', 'shop_db', 'cat', '/d/rows', '/v/rows')).toBe(`${value}\n${value}`);
}

beforeAll(async () => {
  ['checkout', 'backups', 'h1', 'h2', 'h3'].forEach((name) => mkdirSync(join(folder, name)));
  chmodSync(folder, 0o755);
  chmodSync(join(folder, 'backups'), 0o777);
  writeFileSync(join(folder, 'passphrase'), 'a passphrase for the tests');
  await Promise.all(['h1', 'h2', 'h3'].map(mountDisk));
  const db = {
    image: fixture.image,
    hostname: '{{.Node.Hostname}}',
    entrypoint: ['sleep', '9999'],
    healthcheck: { disable: true },
    stop_signal: 'KILL',
    volumes: ['./data:/d', 'log:/v'],
    deploy: { placement: { constraints: ['node.hostname == h2'] } },
  };
  writeFileSync(join(CHECKOUT, 'compose.yaml'), JSON.stringify({ services: { db }, volumes: { log: {} } }));
  await swarm('stack', 'deploy', '-c', join(CHECKOUT, 'compose.yaml'), 'shop');
  await write('first');
  await swarm(
    'backup',
    'schedule',
    '--interval',
    '6h',
    '--volumes',
    '--directory',
    join(folder, 'backups'),
    ...PASSPHRASE,
  );
  await swarm('backup', 'run');
  await swarm('backup', STATE, ...PASSPHRASE);
}, 180_000);

test('a directory moves back and forth with the volume of its task, and keeps its backup', async () => {
  let value = 'first';
  for (const host of ['h3', 'h2', 'h3']) {
    await swarm('volume', 'move', DATA, '--to', host, '--replace');
    await expectData(value, host);
    value += host;
    await write(value);
  }
  expect(await swarm('volume', 'ls')).toMatch(/checkout\/data +h3 .* bound +\w+_db +(now|\d\w* ago)/);
  await write('moved');
});

test('a state from before the moves waits for the node with the newest copy', async () => {
  await fixture.lab.crash('h3');
  await swarm('leave', '--force');
  await swarm('restore', STATE, ...PASSPHRASE, '--advertise-addr', fixture.lab.host('h1').paths.address);
  await waitForOutput(/no node has reported the current copy/, 'why', 'shop_db');
  expect(await fixture.dockerOk('h2', 'ps', '--quiet')).toBe('');
});

test('a disk that is not mounted holds the task until it is back', async () => {
  await fixture.lab.start('h3');
  await waitForOutput(/on h3 had data, but its directory or disk is missing/, 'why', 'shop_db');
  expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('Mount its disk');
  await mountDisk('h3');
  await expectData('moved', 'h3');
});

test('a restore of the volume also restores the directory', async () => {
  // The restore has left the former manager as a node that is down.
  const { stderr } = await fixture.swarm('h1', 'backup', 'run');
  const [, former = ''] = /is incomplete: the volumes of (\w+): h1 is down/.exec(stderr) ?? [];
  expect(former, stderr).not.toBe('');
  await swarm('node', 'rm', former);
  await swarm('backup', 'run');
  await write('corrupt');
  await swarm('volume', 'restore', 'shop_log', '--replace');
  await expectData('moved', 'h3');
});

test('a recovery finds the backup from before the last move', async () => {
  await swarm('volume', 'move', 'shop_log', '--to', 'h2', '--replace');
  await fixture.lab.crash('h2');
  await waitForOutput(/unavailable/, 'volume', 'ls');
  const { stderr, exitCode } = await fixture.swarm('h1', 'recover', '--to', 'h1');
  expect(stderr).toContain('on h3 may be newer than the backup');
  expect(exitCode, stderr).toBe(0);
  await expectData('moved', 'h1');
  await swarm('volume', 'rm', '--force', DATA, '--node', 'h3');
});

test('a directory that was emptied starts again only on request', async () => {
  await swarm('service', 'scale', 'shop_db=0');
  await onHost('h1', 'rm', join(DATA, 'rows'));
  expect((await fixture.swarm('h1', 'service', 'scale', 'shop_db=1')).exitCode).toBe(6);
  const copies = await swarm('volume', 'ls');
  expect(copies).toContain('data missing');
  expect(copies).not.toMatch(/checkout\/data +h3/);
  await swarm('volume', 'use', DATA, '--node', 'h1', '--empty');
  await waitForOutput(/moved/, 'exec', 'shop_db', 'cat', '/v/rows');
});
