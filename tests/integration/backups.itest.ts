import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { must, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests resource usage of hosts and tasks, and scheduled backups. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 3, managers: 3, isReusable: true });
vi.setConfig({ testTimeout: 200_000 });
const WAIT = { timeoutMs: 60_000, everyMs: 200 };
/** Fills a volume as a database would, with a specific owner and mode, and then spins the CPU. */
const WORKLOAD = [
  'head -c 20000000 /dev/urandom > /data/rows',
  'sha256sum /data/rows > /data/sum',
  'ln -s rows /data/newest',
  'chown -R 70:70 /data',
  'chmod 700 /data',
  'while :; do :; done',
].join(' && ');
const folder = join(fixture.folder, 'backups');
const passphrase = join(fixture.folder, 'passphrase');

beforeAll(async () => {
  mkdirSync(folder);
  writeFileSync(passphrase, 'only for this test, of course\n');
  // Managers run as a dedicated user.
  chmodSync(fixture.folder, 0o755);
  chmodSync(folder, 0o777);
  await fixture.dockerOk(
    'h1',
    ...['service', 'create', '--detach', '--name', 'busy', '--constraint', 'node.hostname==h2'],
    ...['--limit-cpu', '0.2', '--stop-signal', 'SIGKILL'],
    ...['--mount', 'type=volume,source=data,target=/data', fixture.image],
    ...['sh', '-c', WORKLOAD],
  );
});
afterAll(async () => {
  await fixture.lab.waitReady(3);
  await fixture.swarmOk('h1', 'backup', 'unschedule');
});

/** Returns a task's metric from `/metrics` of a host's manager. */
async function metric(host: string, name: string, task: string): Promise<number | undefined> {
  const socket = fixture.lab.host(host).paths.apiSocket;
  const curl = ['curl', '--silent', '--max-time', '20', '--unix-socket', socket, 'http://skep/metrics'];
  const text = await must(curl);
  const line = text
    .split('\n')
    .find((each) => each.startsWith(`${name}{`) && each.includes(`task="${task}"`));
  return line === undefined ? undefined : Number(line.split(' ').at(-1));
}

const backupNames = async (host: string): Promise<string[]> =>
  (await fixture.swarmOk(host, 'backup', 'ls', '--quiet')).split('\n').filter((name) => name !== '');

test('a new schedule creates a restorable backup immediately', async () => {
  const flags = ['--interval', '6h', '--directory', folder, '--passphrase-file', passphrase];
  expect(await fixture.swarmOk('h2', 'backup', 'schedule', ...flags)).toContain(`${folder} on the leader`);
  await waitUntil('there is a backup', async () => (await backupNames('h3')).length === 1, WAIT);
  expect(
    readdirSync(folder)
      .filter((name) => !name.endsWith('.pack'))
      .sort(),
  ).toEqual(
    (await backupNames('h1')).flatMap((name) => [name, `${name}.status`, `${name}~h2~volume~data.head`]),
  );
  expect(await fixture.swarmOk('h3', 'backup', 'check')).toMatch(
    /can be restored.*node: 3.*history: \d+ records, since/s,
  );
  expect(await fixture.swarmOk('h1', 'doctor')).toMatch(/ok {3}backups: last backup completed/);
});

test('every manager reports the usage of a task on another host', async () => {
  const top = () => fixture.swarmOk('h3', 'top', 'tasks', 'busy', '--no-stream', '--format', 'json');
  await waitUntil('it was measured twice', async () => (await top()).includes('cpusUsed'), WAIT);
  expect(await top()).toMatch(/"cpusUsed": ?0\.[0-5]/);
  expect(await fixture.swarmOk('h3', 'top', 'nodes', '--no-stream')).toMatch(/h2 +ready +1 +[\d.]+ %/);

  expect(await metric('h1', 'skep_task_cpu_seconds_total', 'busy.1')).toBeGreaterThan(0);
  expect(await metric('h3', 'skep_task_memory_bytes', 'busy.1')).toBeGreaterThan(50_000);

  const format = '{{.Name}} {{.CPUPerc}} {{.MemUsage}} {{.PIDs}}';
  const stats = await fixture.dockerOk('h1', 'stats', '--no-stream', '--format', format, 'busy.1');
  const [, percent = '', memory = '', processes = ''] =
    /^busy\.1\S* ([\d.]+)% (\S+) .* (\d+)$/.exec(stats) ?? [];
  expect(Number(percent), stats).toBeGreaterThan(5);
  expect(Number(percent), stats).toBeLessThan(60);
  expect(memory).toMatch(/^[1-9]/);
  expect(Number(processes)).toBeGreaterThan(0);
});

test('backs up selected volumes and restores them to the same or another node', async () => {
  // A new leader repeats a backup that lacks the volumes of nodes that have not reconnected. High retention keeps that
  // from pruning one.
  const keep = ['--keep-last', '20'];
  const flags = ['--interval', '6h', '--directory', folder, '--volumes', 'data', ...keep];
  await fixture.swarmOk('h1', 'backup', 'schedule', ...flags);
  await waitUntil('there is another backup', async () => (await backupNames('h3')).length === 2, WAIT);
  expect(await fixture.swarmOk('h3', 'backup', 'check')).toMatch(/volume h2\/data: 19\.\d MiB/);
  await fixture.dockerOk('h1', 'service', 'rm', 'busy');
  await waitUntil(
    'the volume is removed',
    async () => (await fixture.docker('h2', 'volume', 'rm', '--force', 'data')).exitCode === 0,
    WAIT,
  );
  expect(await fixture.swarmOk('h3', 'backup', 'restore-volume', 'data')).toMatch(
    /was restored from \S+ to h2/,
  );
  await fixture.swarmOk('h1', 'backup', 'restore-volume', 'h2/data', '--to', 'h3', '--as', 'copy');
  const verify = 'cd /data && sha256sum -c sum && readlink newest && stat -c "%a %u %n" . rows';
  for (const [host, volume] of [
    ['h2', 'data'],
    ['h3', 'copy'],
  ] as const) {
    const run = ['run', '--rm', '--volume', `${volume}:/data`, fixture.image, 'sh', '-c', verify];
    expect(await fixture.dockerOk(host, ...run)).toMatch(/rows: OK\nrows\n700 70 \.\n\d+ 70 rows$/);
  }
  const again = await fixture.swarm('h1', 'backup', 'restore-volume', 'data');
  expect(again.stderr).toMatch(/volume data is not empty/);
});

test('the next leader continues the backups and its list matches the directory', async () => {
  const leader = (await fixture.dockerOk('h1', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}'))
    .split('\n')
    .find((line) => line.endsWith('Leader'))
    ?.split(' ')[0];
  const other = leader === 'h1' ? 'h2' : 'h1';
  const before = await backupNames(other);
  await fixture.lab.host(leader ?? '').killManager();
  await waitUntil(
    'a new leader creates a backup',
    async () => (await fixture.swarm(other, 'backup', 'run')).exitCode === 0,
    WAIT,
  );
  const after = await backupNames(other);
  expect(after).toEqual(expect.arrayContaining(before));
  expect(
    readdirSync(folder)
      .filter((name) => name.endsWith('.backup'))
      .sort(),
  ).toEqual(after.sort());
});

test('rejects a missing directory and keeps the schedule', async () => {
  const flags = ['--interval', '6h', '--directory', `${folder}/missing`];
  const rejected = await fixture.swarm('h1', 'backup', 'schedule', ...flags);
  expect(rejected.stderr).toMatch(/directory .*missing on h\d does not exist; create or mount it/);
  expect(await fixture.swarmOk('h1', 'backup', 'schedule')).toContain(`${folder} on the leader`);
});
