import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

import { expect, onTestFinished, test } from 'vitest';

import { must, run, waitUntil, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

/** Tests `swarm login` with a second factor, across the loss of the leader. */
const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: false });
const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeoutMs: 60_000, everyMs: 200 };

const env = (): NodeJS.ProcessEnv => ({ ...process.env, NO_COLOR: '1', XDG_CONFIG_HOME: fixture.folder });
const password = (): string => readFileSync(fixture.report.admin.passwordFile, 'utf8').trim();
const codeOf = async (key: string, now = 'now'): Promise<string> =>
  (await must(['oathtool', '--totp', '--base32', '--now', now, key])).trim();
const swarm = (...args: string[]): string[] => [process.execPath, '--', SWARM_CLI, ...args];

async function loginCommand(host: string, ...flags: string[]): Promise<string[]> {
  const fingerprint = await fixture.swarmOk(host, 'ca', '--fingerprint');
  const url = `https://10.88.0.${host.slice(1)}:8377`;
  return swarm('login', '--user', fixture.report.admin.user, '--ca-fingerprint', fingerprint, ...flags, url);
}

async function logIn(host: string, ...flags: string[]): Promise<CommandResult> {
  const command = await loginCommand(host, '--password-stdin', ...flags);
  return run(fixture.lab.client(command), { input: password(), env: env() });
}

/** Runs `swarm login` in a terminal, and sets up an authenticator app when it asks for one. */
async function enrollInTerminal(host: string): Promise<{ key: string; recoveryCodes: string[] }> {
  const line = `stty cols 200 rows 50; ${(await loginCommand(host)).join(' ')}`;
  const [program = '', ...args] = fixture.lab.client([
    'script',
    '--quiet',
    '--return',
    '--command',
    line,
    '/dev/null',
  ]);
  const terminal = spawn(program, args, { env: env() });
  onTestFinished(() => void terminal.kill());
  const closed = once(terminal, 'close');
  let output = '';
  terminal.stdout.on('data', (chunk: Buffer) => (output += stripVTControlCharacters(chunk.toString())));
  await waitUntil('the password prompt', () => output.includes('Password'), WAIT);
  terminal.stdin.write(`${password()}\r`);
  await waitUntil('the code prompt', () => output.includes('Code from the app'), WAIT);
  const key = /Key: ([A-Z\d ]+)/.exec(output)?.[1] ?? '';
  terminal.stdin.write(`${await codeOf(key)}\r`);
  expect((await closed)[0], output).toBe(0);
  return { key, recoveryCodes: output.match(/\b\w{4}(-\w{4}){3}\b/g) ?? [] };
}

test('a required second factor is set up at the next login, and its codes work once across a failover', async () => {
  const leader = await fixture.leader('h1');
  const [follower = '', other = ''] = HOSTS.filter((host) => host !== leader);
  const listUsers = () => run(fixture.lab.client(swarm('user', 'ls')), { env: env() });
  expect(await logIn(follower)).toMatchObject({ exitCode: 0 });
  await fixture.swarmOk(follower, 'update', '--require-second-factor', 'admins');
  expect((await listUsers()).stderr).toContain('the cluster requires a second factor');
  expect((await logIn(follower)).stderr).toContain('in a terminal or in the console');

  const { key, recoveryCodes } = await enrollInTerminal(follower);
  expect(recoveryCodes).toHaveLength(10);
  expect((await listUsers()).stdout).toMatch(/admin .* totp/);
  const code = await codeOf(key, 'now + 30 seconds');
  expect(await logIn(other, '--code', code)).toMatchObject({ exitCode: 0 });
  expect(await logIn(other, '--code', recoveryCodes[0] ?? '')).toMatchObject({ exitCode: 0 });

  await fixture.lab.crash(leader);
  await waitUntil('a new leader', async () => (await logIn(follower)).stderr.includes('--code'), WAIT);
  for (const used of [code, recoveryCodes[0] ?? '']) {
    expect(await logIn(follower, '--code', used)).toMatchObject({ exitCode: 7 });
  }
  expect(await logIn(follower, '--code', recoveryCodes[1] ?? '')).toMatchObject({ exitCode: 0 });

  await fixture.swarmOk(other, 'user', 'update', '--reset-second-factor', fixture.report.admin.user);
  expect(await fixture.swarmOk(other, 'user', 'ls')).toContain('setup required');
}, 240_000);
