import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

import { until } from '@skep/kernel/testing';
import { beforeAll, expect, onTestFinished, test } from 'vitest';

import { mustCall, run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Tests `swarm port-forward` and `swarm cp` through the follower h2. The task is on the worker h4. */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const { folder } = fixture;
const WAIT_MS = 30_000;
const at = (path: string): string => join(folder, path);
const apiSocket = (): string => fixture.lab.host('h2').paths.apiSocket;
const cp = (...args: string[]) => fixture.swarmOk('h2', 'cp', ...args);
const inTask = (script: string) => fixture.swarmOk('h2', 'exec files sh -c', script);

/** An echo server, and web servers on only the task's loopback and only its own address. */
const SERVERS = 'httpd -p 127.0.0.1:80; httpd -p $(hostname -i | cut -d" " -f1):81; exec nc -ll -p 7 -e cat';

beforeAll(async () => {
  await fixture.dockerOk(
    'h1',
    'service create --detach --name files --stop-signal KILL --mount target=/data --constraint node.hostname==h4',
    ...[fixture.image, 'sh', '-c', SERVERS],
  );
  await fixture.waitReplicas('h1', 'files', '1/1');
}, 120_000);

function start(...args: string[]): ChildProcessWithoutNullStreams {
  const child = spawn(process.execPath, [SWARM_CLI, '--host', `unix://${apiSocket()}`, ...args]);
  child.stdin.on('error', () => undefined);
  onTestFinished(() => void child.kill());
  return child;
}

async function forward(...ports: string[]): Promise<{ ports: number[]; output: () => string }> {
  const child = start('port-forward', 'files', ...ports);
  let output = '';
  [child.stdout, child.stderr].forEach((stream) =>
    stream.on('data', (data: Buffer) => (output += data.toString())),
  );
  const bound = (): number[] =>
    [...output.matchAll(/127\.0\.0\.1:(\d+) ->/g)].map(([, port]) => Number(port));
  await expect.poll(() => bound().length === ports.length || output, { timeout: WAIT_MS }).toBe(true);
  return { ports: bound(), output: () => output };
}

/** The server ends its response only after the half-close has reached it. */
async function echoes(port: number, bytes: number): Promise<boolean> {
  const sent = randomBytes(bytes);
  return (await buffer(connect(port, '127.0.0.1').end(sent))).equals(sent);
}

test('forwards concurrent connections, reports errors, and follows a replaced task', async () => {
  const { ports, output } = await forward(':7', ':9', ':80', ':81');
  const [echo = 0, closed = 0, ...web] = ports;
  const results = [echoes(echo, 8_000_000), echoes(echo, 0), ...[1, 2, 3, 4].map(() => echoes(echo, 1000))];
  expect(await Promise.all(results)).not.toContain(false);
  for (const port of web) {
    const response = await buffer(connect(port, '127.0.0.1').end('GET /etc/hosts HTTP/1.0\r\n\r\n'));
    expect(response.toString()).toContain('200 OK');
  }
  await expect(buffer(connect(closed, '127.0.0.1'))).rejects.toThrow('ECONNRESET');
  await expect.poll(output, { timeout: WAIT_MS }).toContain('nothing listens on TCP port 9');
  expect((await fixture.swarm('h2', 'port-forward files', `${String(echo)}:8`)).stderr).toContain(
    'the port is in use',
  );
  await fixture.swarmOk('h2', 'service update --force --quiet files');
  await until(() => echoes(echo, 10).catch(() => false), WAIT_MS);
  expect(output()).toContain('New connections go to files.1');
});

test('copies a directory to a volume and back', async () => {
  const content = randomBytes(3_000_000);
  mkdirSync(at('site/sub'), { recursive: true });
  writeFileSync(at('site/sub/big'), content, { mode: 0o700 });
  symlinkSync('sub/big', at('site/link'));
  await cp(at('site'), 'files:/data');
  await cp('files.1:/data/site/.', at('back'));
  expect(readFileSync(at('back/sub/big')).equals(content)).toBe(true);
  expect(statSync(at('back/sub/big')).mode & 0o777).toBe(0o700);
  expect(readlinkSync(at('back/link'))).toBe('sub/big');
  await cp('-L', 'files:/data/site/link', folder);
  expect(statSync(at('link')).size).toBe(content.length);
});

test('an interrupted copy keeps the existing file on both sides', async () => {
  await inTask('mkdir /data/cut; echo good >/data/cut/file; truncate -s 20G /tmp/huge');
  mkdirSync(at('cut'));
  writeFileSync(at('cut/file'), randomBytes(2_000_000));
  const tar = await buffer(spawn('tar', ['-C', at('cut'), '-c', 'file']).stdout);
  const upload = start('cp', '-', 'files:/data/cut');
  upload.stdin.write(tar.subarray(0, 1_000_000));
  await until(async () => (await inTask('ls -A /data/cut')) !== 'file', WAIT_MS);
  upload.kill('SIGKILL');
  await until(async () => (await inTask('ls -A /data/cut; cat /data/cut/file')) === 'file\ngood', WAIT_MS);

  const download = start('cp', 'files:/tmp/huge', at('cut/file'));
  await until(() => readdirSync(at('cut')).length > 1, WAIT_MS);
  download.kill('SIGINT');
  expect(await once(download, 'exit')).toEqual([null, 'SIGINT']);
  expect(readdirSync(at('cut'))).toEqual(['file']);
  expect(statSync(at('cut/file')).size).toBe(2_000_000);
});

test('transfers single files over REST, and audits all access', async () => {
  await inTask('echo old >/data/conf; chown 7:8 /data/conf; chmod 640 /data/conf');
  const tasks = await mustCall(apiSocket(), {
    method: 'GET',
    path: '/api/v1/tasks?service=files&state=running',
  });
  const url = `http://skep/api/v1/tasks/${(tasks as { items: { id: string }[] }).items[0]?.id ?? ''}/file?path=/data/conf`;
  const curl = (...args: string[]) =>
    run(['curl', '-sS', '--noproxy', '*', '--unix-socket', apiSocket(), ...args, url]);
  expect((await curl('-XPUT', '-H', 'x-requested-with: test', '--data-binary', 'new')).stdout).toContain(
    '"sizeBytes":3',
  );
  expect((await curl()).stdout).toBe('new');
  expect(await inTask('stat -c %u:%g:%a /data/conf')).toBe('7:8:640');
  for (const action of ['task.portForward', 'task.read', 'task.write']) {
    await expect
      .poll(
        async () => JSON.stringify(await mustCall(apiSocket(), { method: 'GET', path: '/api/v1/audit' })),
        { timeout: WAIT_MS },
      )
      .toContain(action);
  }
});

test('copies to and from the volume of an ended task, and keeps owners with --archive', async () => {
  await fixture.dockerOk(
    'h1',
    'service create --detach --name ended --restart-condition none --mount target=/data',
    ...[fixture.image, 'sh', '-c', 'echo result >/data/out; chown 5:6 /data/out'],
  );
  await until(async () => (await fixture.dockerOk('h1', 'service ps ended')).includes('Complete'), WAIT_MS);
  await cp('-a', 'ended:/data/out', at('result'));
  await cp('-a', at('result'), 'ended:/data/copy');
  await cp('-a', 'ended:/data/copy', at('copy'));
  expect(readFileSync(at('copy'), 'utf8')).toBe('result\n');
  expect(statSync(at('copy'))).toMatchObject({ uid: 5, gid: 6 });
});

test.each([
  ['host', 'has'],
  ['none', 'lacks'],
])('a task on the network %s %s the addresses of its node', async (network) => {
  const name = `on-${network}`;
  await fixture.dockerOk(
    'h1',
    `service create --detach --name ${name} --network ${network} --stop-signal KILL --constraint node.hostname==h1`,
    ...[fixture.image, 'sleep', '1000'],
  );
  await fixture.waitReplicas('h1', name, '1/1');
  const addresses = await fixture.swarmOk('h1', `exec ${name} ip -o -4 address`);
  expect(addresses.includes(` ${fixture.lab.host('h1').paths.address}/`)).toBe(network === 'host');
  expect(addresses.trim().split('\n').length === 1).toBe(network === 'none');
  await fixture.swarmOk('h1', `service update --detach --rebalance false ${name}`);
});
