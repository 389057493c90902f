import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { STREAM_CASES, type StreamCommand } from './stream-cases.ts';

/**
 * Tests every stream that accepts input, through the real clients. The task runs on the worker h4, and h1 is the
 * leader.
 */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const { folder } = fixture;
const caFile = join(folder, 'ca.pem');
const LINE = '€'.repeat(100_000);
let container = '';
let token = '';

beforeAll(async () => {
  const script = `yes € | head -n ${String(LINE.length)} | tr -d '\\n'; echo; exec sleep 3000`;
  await fixture.dockerOk(
    'h1',
    'service create --detach --name box --stop-signal KILL --log-opt max-size=50m --constraint node.hostname==h4',
    ...[fixture.image, 'sh', '-c', script],
  );
  writeFileSync(caFile, `${await fixture.swarmOk('h1', 'ca')}\n`);
  token = await fixture.swarmOk('h1', 'token', 'create', '--role', 'admin', '--days', '1', 'streams');
  await fixture.waitReplicas('h1', 'box', '1/1');
  container = await fixture.dockerOk('h4', 'ps', '--quiet', '--filter', 'name=box');
}, 120_000);

afterAll(async () => {
  const tokens = await fixture.swarmOk('h1', 'token', 'ls', '--format', '{{.ID}} {{.Name}}');
  await fixture.swarmOk('h1', 'token', 'rm', /^(\S+) streams$/m.exec(tokens)?.[1] ?? '');
});

const docker = (): string[] => ['docker', '--host', `unix://${fixture.lab.host('h4').paths.dockerSocket}`];
const swarm = (): string[] => [SWARM_CLI, '--host', `unix://${fixture.lab.host('h1').paths.apiSocket}`];
const swarmExec = (script: string): string[] => ['exec', '-i', 'box', 'sh', '-c', script];
const throughFollower = (args: readonly string[]): string[] =>
  fixture.lab.client([
    ...[process.execPath, SWARM_CLI, '--host', 'https://10.88.0.2:8377'],
    ...['--ca-file', caFile, '--token', token, ...args],
  ]);

const STREAMS: Readonly<Record<string, StreamCommand>> = {
  'docker exec': (script) => [...docker(), 'exec', '-i', container, 'sh', '-c', script],
  'docker run (attach)': (script) => [
    ...docker(),
    ...[
      'run',
      '--rm',
      '--quiet',
      '-i',
      '--network',
      'none',
      '--log-driver',
      'none',
      fixture.image,
      'sh',
      '-c',
      script,
    ],
  ],
  'swarm exec through the socket of the leader': (script) => [
    process.execPath,
    ...swarm(),
    ...swarmExec(script),
  ],
  'swarm exec over HTTPS through a follower': (script) => throughFollower(swarmExec(script)),
  'swarm run over HTTPS through a follower': (script) =>
    throughFollower(['run', '-i', 'box', 'sh', '-c', script]),
};

describe.each(Object.entries(STREAMS))('%s', (_name, command) => {
  test.each(Object.entries(STREAM_CASES))('%s', (_title, check) => check(command), 180_000);
});

test('swarm exec: the processes of a command end when its client is killed', async () => {
  const child = spawn(process.execPath, [...swarm(), ...swarmExec('sleep 777 | cat')]);
  const isRunning = async (): Promise<boolean> =>
    (await fixture.dockerOk('h4', 'top', container)).includes('sleep 777');
  await until(isRunning, 60_000);
  child.kill('SIGKILL');
  await until(async () => !(await isRunning()), 30_000);
});

test('no log command splits a long line', async () => {
  const outputs = await Promise.all([
    fixture.dockerOk('h4', 'logs', '--timestamps', '--tail', '1', container),
    fixture.dockerOk('h2', 'service', 'logs', '--raw', '--timestamps', 'box'),
    fixture.swarmOk('h2', 'logs', '--raw', '--timestamps', '--tail', '1', 'box'),
  ]);
  for (const output of outputs) {
    expect(output.replace(LINE, 'LINE').slice(0, 100)).toMatch(/^\S+Z LINE$/);
  }
});

test('uploads terminate on empty input', async () => {
  const upload = (...args: string[]) => run([...docker(), ...args], { input: '', timeoutMs: 30_000 });
  expect(await upload('cp', '-', `${container}:/tmp`)).toMatchObject({ exitCode: 0 });
  expect(await upload('load')).toMatchObject({ exitCode: 1 });
});

test('a slow reader gets all of a large log', async () => {
  const bytes = 16 * 1_000_001;
  const script = `for i in $(seq 16); do head -c 1000000 /dev/zero | tr '\\0' x; echo; done >/proc/1/fd/1`;
  await fixture.dockerOk('h4', 'exec', container, 'sh', '-c', script);
  const follower = fixture.lab.host('h2').paths;
  const commands = [
    [...docker(), 'logs', '--tail', '16', container],
    [
      'docker',
      '--host',
      `unix://${follower.dockerSocket}`,
      'service',
      'logs',
      '--raw',
      '--tail',
      '16',
      'box',
    ],
    [
      process.execPath,
      SWARM_CLI,
      '--host',
      `unix://${follower.apiSocket}`,
      'logs',
      '--raw',
      '--tail',
      '16',
      'box',
    ],
  ];
  const counts = await Promise.all(
    commands.map((command) =>
      run(['sh', '-c', '"$@" | { sleep 2; wc -c; }', 'sh', ...command], { timeoutMs: 90_000 }),
    ),
  );
  expect(counts.map(({ stdout }) => Number(stdout))).toEqual([bytes, bytes, bytes]);
}, 120_000);
