import type { ChildProcess } from 'node:child_process';
import { chmodSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { run, waitUntil, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { REGISTRY_PASSWORD as PASSWORD, startPrivateRegistry } from './lab-servers.ts';
import { describeRedeploys } from './redeploys.ts';

/** Tests services from a registry that requires authentication, on a manager and a worker. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });

const { folder } = fixture;
// The hosts find credential helpers here, so this file must be the one that starts the lab. The manager's user reads it.
chmodSync(folder, 0o755);
process.env['PATH'] = `${process.env['PATH'] ?? ''}:${folder}`;

let registry: ChildProcess | undefined;
let host = '';

const imageOf = (name: string): string => `${host}/team/${name}:1`;
/** Writes a Docker config directory as `docker login` does. */
const dockerConfig = (password: string, server = host): string => {
  const config = mkdtempSync(join(folder, 'docker-'));
  const auth = Buffer.from(`ada:${password}`).toString('base64');
  writeFileSync(join(config, 'config.json'), JSON.stringify({ auths: { [server]: { auth } } }));
  return config;
};
const login = (password: string, ...args: string[]): Promise<CommandResult> =>
  run(
    [
      ...[SWARM_CLI, '--host'],
      ...[`unix://${fixture.lab.host('h1').paths.apiSocket}`, 'registry', 'login', ...args],
    ],
    { input: password, timeoutMs: 30_000 },
  );
const create = (name: string, ...flags: string[]): Promise<CommandResult> =>
  fixture.docker(
    'h1',
    ...['service', 'create', '--detach', '--no-resolve-image', '--mode', 'global', '--name', name],
    ...['--restart-delay', '200ms', ...flags, imageOf(name), 'sleep', '1000'],
  );
const errorsOf = async (name: string): Promise<string> =>
  (await fixture.docker('h1', 'service', 'ps', '--no-trunc', '--format', '{{.Error}}', name)).stdout;

beforeAll(async () => {
  host = fixture.report.registry.replace(/:\d+$/, ':5001');
  registry = startPrivateRegistry(fixture.lab, host, folder);
  const push = (name: string): Promise<CommandResult> =>
    fixture.client(
      ...['skopeo', 'copy', '--src-tls-verify=false', '--dest-tls-verify=false'],
      ...['--dest-creds', `ada:${PASSWORD}`, `docker://${fixture.image}`, `docker://${imageOf(name)}`],
    );
  await waitUntil('the registry accepts an image', async () => (await push('own')).exitCode === 0, {
    timeoutMs: 30_000,
    everyMs: 200,
  });
  for (const name of ['all', 'late', 'refused', 'helped']) {
    expect(await push(name)).toMatchObject({ exitCode: 0 });
  }
}, 60_000);

afterAll(() => {
  registry?.kill('SIGKILL');
});

test("a service's credentials reach every node and are never shown", async () => {
  const config = dockerConfig(PASSWORD);
  await fixture.dockerOk(
    'h1',
    ...['--config', config, 'service', 'create', '--quiet', '--with-registry-auth', '--mode', 'global'],
    ...['--name', 'own', '--update-monitor', '1s', imageOf('own'), 'sleep', '1000'],
  );
  await fixture.waitReplicas('h1', 'own', '2/2');
  const output = [
    await fixture.dockerOk('h1', 'service', 'inspect', 'own'),
    await fixture.swarmOk('h1', 'service', 'inspect', 'own'),
    await fixture.swarmOk('h1', 'registry', 'ls'),
  ].join('\n');
  expect(output).toMatch(/ada +own/);
  expect(output).not.toContain(PASSWORD);
  expect(output).not.toContain(Buffer.from(`ada:${PASSWORD}`).toString('base64'));
});

test('without credentials, the error names the registry and a command that fixes it', async () => {
  await create('late');
  await waitUntil(
    'both nodes report the reason',
    async () => (await errorsOf('late')).includes('log in: swarm registry'),
    {
      timeoutMs: 30_000,
      everyMs: 200,
    },
  );
  expect(await errorsOf('late')).toContain(`swarm registry login --username NAME ${host}`);
  const wrong = await login('open barley', '--username', 'ada', host);
  expect(wrong, wrong.stderr).toMatchObject({ exitCode: 7 });
  const correct = await login(PASSWORD, '--username', 'ada', `${host}/team/late`);
  expect(correct, correct.stderr).toMatchObject({ exitCode: 0 });
  await fixture.waitReplicas('h1', 'late', '2/2');
  await fixture.swarmOk('h1', 'registry', 'logout', `${host}/team/late`);
});

test("reports rejected service credentials and falls back to the cluster's", async () => {
  const config = dockerConfig('outdated');
  await fixture.docker(
    'h1',
    ...['--config', config, 'service', 'create', '--detach', '--no-resolve-image', '--with-registry-auth'],
    ...[
      '--mode',
      'global',
      '--restart-delay',
      '200ms',
      '--name',
      'refused',
      imageOf('refused'),
      'sleep',
      '1000',
    ],
  );
  await waitUntil(
    'a node reports the reason',
    async () => (await errorsOf('refused')).includes('rejected the credentials'),
    {
      timeoutMs: 30_000,
      everyMs: 200,
    },
  );
  expect(await login(PASSWORD, '--username', 'ada', host)).toMatchObject({ exitCode: 0 });
  await fixture.waitReplicas('h1', 'refused', '2/2');
  await create('all');
  await fixture.waitReplicas('h1', 'all', '2/2');
  await fixture.swarmOk('h1', 'registry', 'logout', host);
});

test('a credential helper on the manager provides the credentials and runs unprivileged, with a home', async () => {
  const helperOutput = JSON.stringify({ ServerURL: host, Username: 'ada', Secret: PASSWORD });
  const script = `#!/bin/sh\n[ "$(id -u)" != 0 ] && touch ~/cache && [ "$(cat)" = '${host}' ] && echo '${helperOutput}'\n`;
  writeFileSync(join(folder, 'docker-credential-lab'), script, { mode: 0o755 });
  await fixture.swarmOk('h1', 'registry', 'login', '--credential-helper', 'lab', `${host}/team/helped`);
  await create('helped');
  await fixture.waitReplicas('h1', 'helped', '2/2');
});

test('doctor reports a manager that lacks the program of the DNS provider', async () => {
  const doctor = async (): Promise<string> => (await fixture.swarm('h1', 'doctor')).stdout;
  await fixture.swarmOk('h1', 'certificate', 'settings', '--dns-hook', 'lab');
  await expect
    .poll(doctor, { timeout: 30_000 })
    .toContain('BAD  DNS provider: skep-dns-lab is not installed on h1;');
  writeFileSync(join(folder, 'skep-dns-lab'), '#!/bin/sh\n', { mode: 0o755 });
  await expect.poll(doctor, { timeout: 30_000 }).toContain('ok   DNS provider:');
  await fixture.swarmOk('h1', 'certificate', 'settings', '--reset', 'dns-provider');
});

describeRedeploys(fixture, {
  folder,
  host: () => host,
  dockerConfig: (server) => dockerConfig(PASSWORD, server),
});
