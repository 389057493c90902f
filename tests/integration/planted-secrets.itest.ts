import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { must, mustCall, run, waitUntil } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Every planted secret contains this marker. */
const MARKER = 'PLANTED';
/** The base64 encoding of the marker depends on its offset in the text. */
const ENCODED = [0, 1, 2].map((shift) => {
  const text = Buffer.from('x'.repeat(shift) + MARKER).toString('base64');
  return text.slice(Math.ceil((shift * 8) / 6), Math.floor(((shift + MARKER.length) * 8) / 6));
});
const FORMS = [MARKER, ...ENCODED, 'PRIVATE KEY'];
/** A public value that serves as the positive control: a search that finds it would also find a secret. */
const CONTROL_VALUE = 'MARKED-for-all';

/** A manager and a worker. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const HOSTS = ['h1', 'h2'] as const;
const { folder } = fixture;
const socketOf = (host: string): string => fixture.lab.host(host).paths.dockerSocket;
let tokens: string[] = [];
let unlockKey = '';
let bucket: ChildProcess | undefined;

const on = (host: string, ...args: string[]): Promise<string> => fixture.dockerOk(host, ...args);
const withInput = (input: string, ...args: string[]) =>
  run(['docker', '--host', `unix://${socketOf('h1')}`, ...args], { input, timeoutMs: 30_000 });

const STACK = (image: string): string => `
services:
  app:
    image: "${image}"
    command: sleep 1000
    stop_signal: SIGKILL
    secrets: [pin, {source: pin, target: "env:PIN"}]
    deploy: {update_config: {monitor: 1s}}
secrets: {pin: {file: ./pin}}
`;

/** Schedules backups to an S3 bucket that requires the planted key. */
async function scheduleBackups(): Promise<void> {
  const address = fixture.report.registry.replace(/:\d+$/, '');
  const [enter = '', namespace = ''] = fixture.lab.client([]);
  const server = fileURLToPath(new URL('../../libs/controlplane/src/testing/tiny-s3.ts', import.meta.url));
  bucket = spawn(
    enter,
    [
      ...[
        namespace.replace(/client$/, 'registry'),
        process.execPath,
        '--disable-warning=ExperimentalWarning',
      ],
      ...[server, address, '9000', 'PLANTED-bucket'],
    ],
    { stdio: ['ignore', 'ignore', 'inherit'] },
  );
  writeFileSync(join(folder, 'passphrase'), 'PLANTED-passphrase');
  writeFileSync(join(folder, 'key'), 'PLANTED-bucket');
  const flags = [
    ...['--interval', '6h', '--s3', `http://${address}:9000`, '--bucket', 'backups', '--path-style'],
    ...['--region', 'eu-west-1', '--access-key', 'AKIDEXAMPLE', '--secret-key-file', join(folder, 'key')],
    ...['--passphrase-file', join(folder, 'passphrase')],
  ];
  const url = `http://${address}:9000/`;
  await waitUntil(
    'the bucket responds',
    async () => (await fixture.client('curl', '--silent', '--max-time', '5', url)).exitCode === 0,
    { timeoutMs: 20_000, everyMs: 200 },
  );
  await fixture.swarmOk('h1', 'backup', 'schedule', ...flags);
  await waitUntil(
    'a backup is in the bucket',
    async () => (await fixture.swarmOk('h1', 'backup', 'ls', '--quiet')) !== '',
    { timeoutMs: 20_000, everyMs: 200 },
  );
  const outputs = [
    await fixture.swarmOk('h1', 'backup', 'schedule'),
    await fixture.swarmOk('h1', 'backup', 'ls', '--format', 'json'),
  ];
  expect(formsIn(outputs.join('\n'))).toEqual([]);
}

beforeAll(async () => {
  const config = join(folder, 'cli');
  const auth = Buffer.from('who:PLANTED-registry').toString('base64');
  mkdirSync(config);
  writeFileSync(
    join(config, 'config.json'),
    JSON.stringify({ auths: { [fixture.report.registry]: { auth } } }),
  );
  expect((await withInput('PLANTED-word', 'secret', 'create', 'word', '-')).exitCode).toBe(0);
  const host = `unix://${fixture.lab.host('h1').paths.apiSocket}`;
  const login = ['registry', 'login', '--username', 'who', fixture.report.registry];
  const loginResult = await run([SWARM_CLI, '--host', host, ...login], {
    input: 'PLANTED-login',
    timeoutMs: 30_000,
  });
  expect(loginResult, loginResult.stderr).toMatchObject({ exitCode: 0 });
  await on(
    'h1',
    ...['--config', config, 'service', 'create', '--quiet', '--with-registry-auth', '--mode', 'global'],
    ...['--name', 'web', '--update-monitor', '1s', '--secret', 'word', '--env', `MARK=${CONTROL_VALUE}`],
    ...['--secret', 'source=word,target=env:WORD', '--stop-signal', 'SIGKILL'],
    ...['--health-cmd', 'test "$WORD" = "$(cat /run/secrets/word)"', '--health-interval', '1s'],
    ...[fixture.image, 'sleep', '1000'],
  );
  await on('h2', '--config', config, 'pull', '--quiet', fixture.image);
  writeFileSync(join(folder, 'stack.yml'), STACK(fixture.image));
  writeFileSync(join(folder, 'pin'), 'PLANTED-pin');
  const deploy = [
    'stack',
    'deploy',
    '--quiet',
    '--detach=false',
    '--compose-file',
    join(folder, 'stack.yml'),
  ];
  await on('h1', ...deploy, 'shop');

  await scheduleBackups();

  await on('h1', 'swarm', 'update', '--autolock');
  unlockKey = await on('h1', 'swarm', 'unlock-key', '--quiet');
  tokens = [
    await on('h1', 'swarm', 'join-token', '--quiet', 'worker'),
    await on('h1', 'swarm', 'join-token', '--rotate', '--quiet', 'worker'),
    await on('h1', 'swarm', 'join-token', '--quiet', 'manager'),
  ];

  const rejections = await Promise.all([
    withInput('PLANTED-again', 'secret', 'create', 'word', '-'),
    withInput('PLANTED-bad', 'secret', 'create', 'no/name', '-'),
    withInput('PLANTED-key\n', 'swarm', 'unlock'),
    fixture.docker('h1', 'service update --detach --env-add WORD=clash web'),
    run([SWARM_CLI, '--host', host, 'secret', 'rotate', 'word'], { input: 'PLANTED\0', timeoutMs: 30_000 }),
    fixture.docker('h2', 'swarm', 'join', '--token', 'SWMTKN-1-PLANTED-token', '10.88.0.1:2377'),
  ]);
  for (const { exitCode, stdout, stderr } of rejections) {
    expect(exitCode).not.toBe(0);
    expect(formsIn(stdout + stderr)).toEqual([]);
  }
}, 180_000);

afterAll(async () => {
  bucket?.kill('SIGKILL');
  await on('h1', 'swarm', 'update', '--autolock=false', '--dispatcher-heartbeat=1s');
  await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'DELETE',
    path: '/api/v1/cluster/backup-schedule',
  });
});

const formsIn = (text: string): string[] => FORMS.filter((form) => text.includes(form));

const get = (host: string, path: string): Promise<string> =>
  must(['curl', '--silent', '--max-time', '20', '--unix-socket', socketOf(host), `http://docker${path}`]);

/** Returns the IDs or names in a list response, or none if the host does not serve that list. */
function refsOf(response: string): string[] {
  const json = JSON.parse(response) as { readonly Volumes?: object[] } | object[];
  const rows = (Array.isArray(json) ? json : (json.Volumes ?? [])) as Record<string, string>[];
  return rows.map((row) => row['ID'] ?? row['Id'] ?? row['Name'] ?? '');
}

/** The list path and the detail paths of each object kind. */
const OBJECTS: readonly (readonly [list: string, one: readonly string[]])[] = [
  ['/nodes', ['/nodes/:id']],
  ['/services?status=true', ['/services/:id', '/services/:id/logs?stdout=1&stderr=1&details=1']],
  ['/tasks', ['/tasks/:id', '/tasks/:id/logs?stdout=1&stderr=1']],
  ['/secrets', ['/secrets/:id']],
  ['/configs', ['/configs/:id']],
  ['/networks', ['/networks/:id?verbose=true']],
  ['/volumes', ['/volumes/:id']],
  ['/images/json', ['/images/:id/json', '/images/:id/history']],
  [
    '/containers/json?all=1&size=1',
    [
      '/containers/:id/json?size=1',
      '/containers/:id/logs?stdout=1&stderr=1',
      '/containers/:id/top',
      '/containers/:id/changes',
      '/containers/:id/stats?stream=false',
    ],
  ],
];

/** Returns the response of every read-only endpoint of a host's Docker API, keyed by path. */
async function readEverything(host: string): Promise<Map<string, string>> {
  const until = String(Date.now() / 1000);
  const responses = new Map<string, string>();
  const record = async (path: string): Promise<string> => {
    const response = await get(host, path);
    responses.set(path, response);
    return response;
  };
  for (const path of ['/info', '/version', '/swarm', '/system/df', `/events?since=1&until=${until}`]) {
    await record(path);
  }
  for (const [list, details] of OBJECTS) {
    for (const ref of refsOf(await record(list))) {
      for (const path of details) {
        await record(path.replace(':id', encodeURIComponent(ref)));
      }
    }
  }
  return responses;
}

const webOn = (host: string): Promise<string> =>
  on(host, 'ps --quiet --filter name=web. --filter health=healthy');

test('a secret variable survives an update by the docker CLI, a rotation and a restart of swarmd', async () => {
  // On a busy machine, a restart of swarmd can take longer than three default heartbeats.
  await on('h1', 'swarm update --dispatcher-heartbeat 20s');
  await on('h1', 'service update --detach --label-add team=shop web');
  writeFileSync(join(folder, 'word'), 'PLANTED-rotated\n');
  await fixture.swarmOk('h1', 'secret rotate word', join(folder, 'word'));
  const container = await webOn('h2');
  await fixture.lab.host('h2').killAgent();
  await fixture.lab.host('h2').startAgent();
  const script = 'echo "$WORD"; tr "\\0" "\\n" </proc/1/environ | grep ^WORD=';
  expect(await on('h2', 'exec', container, 'sh', '-c', script)).toBe('PLANTED-rotated\nWORD=PLANTED-rotated');
  // The following tests also search the committed image and the files of a running exec.
  await on('h2', 'commit', container, 'committed');
  await on('h2', 'exec', '--detach', container, 'sleep', '1000');
  const [exec = ''] = JSON.parse(
    await on('h2', 'inspect', '--format', '{{json .ExecIDs}}', container),
  ) as string[];
  const inspected = await get('h2', `/exec/${exec}/json`);
  expect(inspected).toContain('sleep');
  expect(formsIn(inspected)).toEqual([]);
}, 120_000);

test('no plan, export, revision or event contains a secret variable', async () => {
  writeFileSync(join(folder, 'pin'), 'PLANTED-next');
  const outputs = await Promise.all([
    fixture.swarmOk('h1', 'stack plan --compose-file', join(folder, 'stack.yml'), 'shop'),
    fixture.swarmOk('h1', 'stack export shop'),
    fixture.swarmOk('h1', 'service history --format json web'),
    fixture.swarmOk('h1', 'events --format json'),
  ]);
  expect(outputs[1]).toContain('target: env:PIN');
  expect(formsIn(outputs.join('\n'))).toEqual([]);
}, 60_000);

test.each(HOSTS)('the Docker API of %s exposes no secret', async (host) => {
  const responses = await readEverything(host);
  expect([...responses.values()].join('\n')).toContain(CONTROL_VALUE);
  const leaks = [...responses].map(([path, response]) => {
    // As in Docker, access to a manager's socket grants access to the join tokens.
    const mayExposeTokens = host === 'h1' && path === '/swarm';
    const found = [unlockKey, ...(mayExposeTokens ? [] : tokens)].filter((secret) =>
      response.includes(secret),
    );
    return [path, ...formsIn(response), ...found];
  });
  expect(leaks.filter(({ length }) => length > 1)).toEqual([]);
  expect(responses.get('/swarm')?.includes(tokens[2] ?? '')).toBe(host === 'h1');
});

test.each(HOSTS)('no file or log of %s contains a secret', async (host) => {
  const { dataRoot, runRoot, agentLog } = fixture.lab.host(host).paths;
  const filesWith = async (texts: readonly string[]): Promise<string[]> => {
    const patterns = texts.flatMap((text) => ['-e', text]);
    // Mounts in the host's own namespace, such as its in-memory secret files, are not visible here.
    const grep = ['grep', '-rlaF', '--devices=skip', ...patterns, dataRoot, runRoot, agentLog];
    return (await run(grep, { timeoutMs: 60_000 })).stdout.split('\n').filter(Boolean);
  };
  expect(await filesWith([CONTROL_VALUE])).not.toEqual([]);
  expect(await filesWith([MARKER, ...ENCODED, unlockKey, ...tokens])).toEqual([]);
});
