import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { run } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });

const WAIT = { timeout: 60_000, interval: 500 };
/** Several retries of the routing mesh, and more than one scan of the host's listeners. */
const DOWNTIME_MS = 4000;
const SERVER = ['sh', '-c', 'mkdir -p /w; echo container >/w/index.html; exec httpd -f -p 80 -h /w'];

function create(name: string, ...ports: string[]): string[] {
  const flags = ['--detach', '--stop-grace-period=1ms', '--constraint=node.hostname==h1'];
  const published = ports.map((port) => `--publish=${port}`);
  return ['service', 'create', '--name', name, ...flags, ...published, fixture.image, ...SERVER];
}
const container = (port: string): string[] => ['run', '-d', '-p', port, fixture.image, ...SERVER];
const fetchPort = async (port: number, address = '10.88.0.2'): Promise<string> =>
  (await fixture.client('curl', '-s', '-m', '2', `http://${address}:${String(port)}/`)).stdout.trim();
const why = async (name: string): Promise<string> => (await fixture.swarm('h1', 'why', name)).stdout;
const onWorker = async (script: string): Promise<string> =>
  (await run(fixture.lab.host('h2').enter(['sh', '-c', script]))).stdout.trim();

/** Starts a process on the worker, waits until it has `sockets` open, and returns its PID there. */
async function startDaemon(command: string, sockets: number): Promise<string> {
  const pid = await onWorker(`${command} </dev/null >/dev/null 2>&1 & echo $!`);
  await expect.poll(() => onWorker(`ss -Hlntup | grep -c 'pid=${pid},'`), WAIT).toBe(String(sockets));
  return pid;
}

async function rebootWorker(): Promise<void> {
  await fixture.lab.host('h2').crash();
  await fixture.lab.host('h2').start();
}

test("services and containers cannot publish Skep's ports, also on a worker", async () => {
  for (const port of ['2377:80', '8377:80', '7946:80', '7947:80/udp', '4789:80/udp']) {
    expect((await fixture.docker('h1', ...create('own', port))).stderr).toContain('reserved for Skep');
    expect((await fixture.docker('h2', ...container(port))).stderr).toContain('reserved for Skep');
  }
  expect((await fixture.docker('h2', ...container('[::]:2377:80'))).stderr).toContain('reserved for Skep');
});

test('a running container loses a port while an administrator reserves it', async () => {
  await fixture.dockerOk('h2', ...container('9100:80'));
  await expect.poll(() => fetchPort(9100), WAIT).toBe('container');
  await fixture.swarmOk('h1', 'update', '--reserved-ports', '9100-9101,32768-40000/tcp');
  await expect.poll(() => fetchPort(9100), WAIT).toBe('');
  await expect.poll(() => why('h2'), WAIT).toContain('9100/tcp: it is reserved');
  await fixture.lab.host('h2').killAgent();
  await fixture.lab.host('h2').startAgent();
  const assigned = async (port: string): Promise<string> =>
    fixture.dockerOk('h2', 'port', await fixture.dockerOk('h2', ...container(port)));
  expect(await assigned('9101-9102:80')).toContain(':9102');
  expect(await assigned('80')).toMatch(/:400\d\d/);
  expect(await fetchPort(9100)).toBe('');
  await fixture.swarmOk('h1', 'update', '--reserved-ports', 'none');
  await expect.poll(() => fetchPort(9100), WAIT).toBe('container');
});

test('sshd and another daemon keep their ports across a restart and a reboot', async () => {
  const [key, script] = [join(fixture.folder, 'host-key'), join(fixture.folder, 'daemon.cjs')];
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key]);
  mkdirSync('/run/sshd', { recursive: true });
  writeFileSync(
    script,
    `require('http').createServer((_, response) => response.end('daemon')).listen(9200);
     require('dgram').createSocket('udp4').bind(9200);`,
  );
  const start = async (): Promise<[string, string]> => [
    await startDaemon(`/usr/sbin/sshd -D -4 -f /dev/null -o PidFile=none -h ${key} -p 2222 -p 2223`, 2),
    await startDaemon(`${process.execPath} ${script}`, 2),
  ];
  const first = await start();
  await fixture.dockerOk('h1', ...create('git', '22:80', '2222:80', '9200:80', '9200:80/udp'));
  await expect.poll(() => why('git'), WAIT).toContain('2222/tcp: it is reserved');
  await expect.poll(() => fetchPort(2222, '10.88.0.1'), WAIT).toBe('container');
  const saved = join(fixture.lab.host('h2').paths.dataRoot, 'network/reserved-ports.json');
  await expect.poll(() => readFileSync(saved, 'utf8').match(/9200/g)?.length, WAIT).toBe(2);

  await onWorker(`kill ${first.join(' ')}`);
  await sleep(DOWNTIME_MS);
  expect((await fixture.docker('h2', ...container('2222:80'))).stderr).toContain('SSH server');
  await fixture.dockerOk(
    'h1',
    'service create -d --name direct --constraint node.hostname==h2 -p mode=host,published=2223,target=80',
    fixture.image,
    ...SERVER,
  );
  await expect.poll(() => why('direct'), WAIT).toContain('Port 2223 is reserved on h2');
  await start();

  await rebootWorker();
  await expect.poll(() => fetchPort(22), WAIT).toBe('container');
  const last = await start();
  expect(await fetchPort(9200)).toBe('daemon');

  await fixture.swarmOk('h1', 'update', '--port-takeover-delay', '1s');
  await onWorker(`kill ${last.join(' ')}`);
  await expect.poll(() => fetchPort(9200), WAIT).toBe('container');
  expect(await fetchPort(2222)).toBe('');
}, 240_000);

test("a service that already has a node's manager port gives it up, and stays updatable", async () => {
  const worker = fixture.lab.host('h2');
  await fixture.dockerOk('h1', ...create('old', '9377:80'));
  await expect.poll(() => fetchPort(9377), WAIT).toBe('container');
  // The API rejects the conflict, so the test changes the node's port instead.
  await worker.killAgent();
  const path = join(worker.paths.dataRoot, 'node/state.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/("listenAddr": ".*):2377/, '$1:9377'));
  await worker.startAgent();
  await expect.poll(() => why('old'), WAIT).toContain('h2 does not serve published port 9377/tcp');
  expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('9377/tcp: it is reserved');

  await fixture.dockerOk('h1', 'node', 'promote', 'h2');
  // A write through h2 needs its manager.
  const update = async (): Promise<number | null> =>
    (await fixture.docker('h2', 'service', 'update', '--detach', '--force', 'old')).exitCode;
  await expect.poll(update, WAIT).toBe(0);
  await worker.killManager();
  await expect.poll(update, WAIT).toBe(0);
  await rebootWorker();
  await expect.poll(update, WAIT).toBe(0);
}, 240_000);
