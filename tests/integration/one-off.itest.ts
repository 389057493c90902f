import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';

import { runPath } from '@skep/contract';
import { mustCall, run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Tests `swarm run` through the follower h2. The service's volume is on the worker h4. */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const WAIT_MS = 30_000;
const apiSocket = (): string => fixture.lab.host('h2').paths.apiSocket;
const swarmRun = (words: string, ...args: string[]) => fixture.swarm('h2', `run ${words}`, ...args);

beforeAll(async () => {
  const docker = ['docker', '--host', `unix://${fixture.lab.host('h1').paths.dockerSocket}`];
  await run([...docker, 'secret', 'create', 'oneoff-key', '-'], { input: 'hunter2' });
  await fixture.dockerOk('h1', 'network create --driver overlay oneoff');
  await fixture.dockerOk(
    'h1',
    'service create --detach --name app --stop-signal KILL --secret oneoff-key --env MODE=prod --env KEPT=yes',
    ...['--network', 'name=oneoff,alias=shop', '--publish', 'published=18099,target=80,mode=host'],
    ...['TOKEN', 'OTHER'].flatMap((name) => ['--secret', `source=oneoff-key,target=env:${name}`]),
    ...['--mount', 'source=oneoff-data,target=/data', '--constraint', 'node.hostname==h4'],
    ...['--container-label', 'traefik.http.routers.app.rule=Host(`app.test`)'],
    ...[fixture.image, 'sh', '-c', 'echo stored >/data/index.html; exec httpd -f -h /data'],
  );
  await fixture.waitReplicas('h1', 'app', '1/1');
}, 120_000);

afterAll(async () => {
  await fixture.dockerOk('h1', 'secret rm oneoff-key');
  await fixture.dockerOk('h1', 'network rm oneoff');
  await fixture.swarmOk('h1', 'volume rm --force --node h4 oneoff-data');
});

async function taskIds(query: string): Promise<string[]> {
  const page = await mustCall(apiSocket(), { method: 'GET', path: `/api/v1/tasks?${query}` });
  return (page as { items: { id: string }[] }).items.map(({ id }) => id);
}

const containers = (format = '{{.ID}}'): Promise<string> =>
  fixture.dockerOk('h4', 'ps --all --filter label=skep.one-off', '--format', format);

async function expectNothingLeft(): Promise<void> {
  await until(async () => (await taskIds('oneOff=true')).length === 0, WAIT_MS);
  await until(async () => (await containers()) === '', WAIT_MS);
}

/** Starts a command that never reads its input, and waits until it runs. */
async function startSleeper(): Promise<ChildProcessWithoutNullStreams> {
  const args = ['--host', `unix://${apiSocket()}`, 'run', '-i', 'app', 'sh', '-c', 'echo up; exec sleep 777'];
  const child = spawn(process.execPath, [SWARM_CLI, ...args]);
  child.stdin.on('error', () => undefined);
  await once(child.stdout, 'data');
  return child;
}

test('has the environment, secrets, volumes and networks of the service', async () => {
  const script =
    'echo $MODE $KEPT $TOKEN $OTHER $(id -u) $PWD; cat /data/index.html /run/secrets/*; wget -qO- app >&2; exit 7';
  expect(await swarmRun('-e MODE={{test}} -e OTHER=mine -u 5 -w /data app sh -c', script)).toMatchObject({
    exitCode: 7,
    stdout: '{{test}} yes hunter2 mine 5 /data\nstored\nhunter2',
    stderr: expect.stringMatching(/stored\n$/),
  });
  await until(async () => {
    const audit = JSON.stringify(await mustCall(apiSocket(), { method: 'GET', path: '/api/v1/audit' }));
    return audit.includes(script) && audit.includes('on h4: exit code 7');
  }, WAIT_MS);
  await expectNothingLeft();
});

test.each([
  ['app nosuch', 127, 'nosuch'],
  ['--no-init app nosuch', 127, 'executable file not found'],
  ['--no-init app /data', 126, 'permission denied'],
  ['--timeout 1s app sleep 777', 124, 'exceeded its timeout'],
  ['--node h3 app true', 125, 'volume oneoff-data is on h4, not on h3'],
])('swarm run %s exits with %i', async (args, exitCode, message) => {
  expect(await swarmRun(args)).toMatchObject({
    exitCode,
    stderr: expect.stringContaining(message),
  });
});

test('a terminal has its size, follows a resize and passes on Ctrl-C', async () => {
  const socket = new WebSocket(`ws+unix://${apiSocket()}:/api/v1${runPath('app')}`);
  let output = '';
  const frames: unknown[] = [];
  socket.on('message', (data: Buffer, isBinary) => {
    if (isBinary) {
      output += data.toString();
    } else {
      frames.push(JSON.parse(data.toString()));
    }
  });
  await once(socket, 'open');
  const cmd = ['sh', '-c', 'while :; do stty size; sleep 0.1; done'];
  socket.send(JSON.stringify({ t: 'start', cmd, tty: true, cols: 91, rows: 31 }));
  await until(() => output.startsWith('31 91\r\n'), WAIT_MS);
  socket.send(JSON.stringify({ t: 'resize', cols: 120, rows: 40 }));
  await until(() => output.includes('40 120'), WAIT_MS);
  socket.send(Buffer.of(3));
  await once(socket, 'close');
  expect([frames.at(0), frames.at(-1)]).toMatchObject([
    { t: 'started', node: 'h4' },
    { t: 'exit', code: 130 },
  ]);
});

test('is no replica, gets no traffic, and ends when a client with blocked input is killed', async () => {
  await expectNothingLeft();
  const child = await startSleeper();
  child.stdin.write(Buffer.alloc(32 * 1024 * 1024));
  expect(await taskIds('service=app&oneOff=true')).toHaveLength(1);
  expect(await taskIds('service=app')).toHaveLength(1);
  await fixture.waitReplicas('h1', 'app', '1/1');
  expect(await containers('{{.Ports}}{{.Labels}}')).not.toMatch(/18099|traefik\.http/);
  // Nothing listens in a one-off task, so a request that reached one would fail.
  const requests =
    'for i in 1 2 3 4 5 6; do for n in app shop tasks.app; do wget -qO- $n || exit; done; done';
  expect(await swarmRun('app sh -c', requests)).toMatchObject({ exitCode: 0, stdout: 'stored\n'.repeat(18) });
  child.kill('SIGKILL');
  await expectNothingLeft();
});

test('stops when its service is removed', async () => {
  const child = await startSleeper();
  const closed = once(child, 'close');
  const stderr = child.stderr.toArray();
  await fixture.dockerOk('h1', 'service rm app');
  expect(await closed).toEqual([125, null]);
  expect((await stderr).join('')).toContain('its service was removed');
  await expectNothingLeft();
});
