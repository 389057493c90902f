import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { unwrap } from '@skep/kernel';
import { reservePort, until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { GitServer } from '../../../testing/git-server.ts';
import { parseGitAddress } from '../git-address.ts';
import { readCredentials } from '../git-credentials.ts';
import { GitRepository } from './git-repository.ts';

const server = new GitServer();
const file = (name: string): string => join(server.dir, name);
let port = 0;
let sshd: ChildProcess;
let stderr = '';

/**
 * A real sshd on loopback that accepts only the test's key. It ignores a locked root account, and its logins do not run
 * the startup files in root's home directory.
 */
beforeAll(async () => {
  server.commit({ 'compose.yaml': 'services: {}\n' }, 'Open the shop');
  for (const name of ['host', 'other', 'key']) {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file(name)]);
  }
  writeFileSync(file('shadow'), 'root:*:20000:0:99999:7:::\n', { mode: 0o600 });
  port = await reservePort();
  start();
  await until('sshd listens', () => stderr.includes('Server listening'));
});

afterAll(() => {
  sshd.kill();
  server.stop();
});

function start(): void {
  const script = `mount --bind "$1/shadow" /etc/shadow && mount -t tmpfs none /run && mkdir /run/sshd &&
    exec /usr/sbin/sshd -D -e -f /dev/null -h "$1/host" -o ListenAddress=127.0.0.1:"$2" -o PidFile=none \\
      -o StrictModes=no -o "AuthorizedKeysFile=$1/key.pub" -o "SetEnv=HOME=$1" -o PermitUserRC=no`;
  stderr = '';
  const args = ['--mount', '--propagation', 'private', 'sh', '-c', script, 'sh', server.dir, String(port)];
  sshd = spawn('unshare', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  sshd.stderr?.on('data', (text: Buffer) => {
    stderr += text.toString();
  });
}

test('authenticates with an SSH key, and rejects a changed host key', async () => {
  const address = unwrap(parseGitAddress(`ssh://root@127.0.0.1:${String(port)}${server.dir}/shop.git`));
  const credentials = unwrap(readCredentials('key', readFileSync(file('key')), address));
  const read = (hostKeys?: string, checkAddress?: () => void) =>
    GitRepository.use(
      { address, credentials, secret: 'key', hostKeys, checkAddress },
      { hostname: 'm1', prefix: 'skep-git-ssh-', signal: AbortSignal.timeout(60_000) },
      async (repository) => {
        const { subject } = await repository.fetch(await repository.find('main'));
        return { subject, hostKeys: await repository.hostKeys() };
      },
    );
  const first = await read();
  expect(first.subject).toBe('Open the shop');
  // With an address check, ssh connects to the checked address and finds the key under the same name.
  expect(await read(first.hostKeys, () => undefined)).toEqual(first);
  const key = readFileSync(file('other.pub'), 'utf8').split(' ')[1] ?? '';
  await expect(read(first.hostKeys?.replace(/\S+\n$/, `${key}\n`))).rejects.toThrow(
    /SSH host key of .* has changed/,
  );
}, 120_000);
