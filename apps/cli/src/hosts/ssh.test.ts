import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { SshHost, sshRemedy } from './ssh.ts';

/**
 * Fake ssh. The first call holds the master connection, and later calls run their command locally. It logs its
 * arguments to `calls`, one per line. The packaging tests use a real ssh and sshd.
 */
const SSH = `#!/bin/sh
printf '%s\\n' "$@" >>"$FOLDER/calls"
for word; do
  case "$word" in ControlPath=*) socket=\${word#ControlPath=} ;; esac
done
case " $* " in
  *" ControlMaster=yes "*)
    [ ! -e "$FOLDER/refuses" ] || { cat "$FOLDER/refuses" >&2; exit 255; }
    touch "$socket"
    exec sleep 60
    ;;
esac
exec sh -c "$word"
`;

/** Fake sudo with the password "right". Like the real one, it reads stdin byte by byte. */
const SUDO = `#!/bin/sh
[ "$1" = -n ] || [ "$2" = -S ] || exit 1
if [ "$1" = -k ]; then
  IFS= read -r password
  [ "$password" = right ] || { echo "Sorry, try again." >&2; exit 1; }
  shift 4
else
  shift
fi
exec "$@"
`;

let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-ssh-test-'));
  write('ssh', SSH);
  vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`);
  vi.stubEnv('FOLDER', folder);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

function write(name: string, content: string): void {
  const path = join(folder, name);
  writeFileSync(path, content);
  chmodSync(path, 0o755);
}

const calls = (): string[] => readFileSync(join(folder, 'calls'), 'utf8').split('\n');
const noPassword = (): Promise<string> => Promise.reject(new Error('nobody should be asked'));

describe('a connection', () => {
  test('runs scripts as root, with their data, and leaves no socket', async () => {
    const host = await SshHost.connect(
      { user: 'root', host: 'h1', port: 2222 },
      { identity: '/key', isInteractive: false },
    );
    await host.becomeRoot(noPassword);
    expect(
      await host.run('echo "$greeting"; cat', {
        variables: { greeting: 'hello' },
        data: Readable.from(['data']),
      }),
    ).toBe('hello\ndata');
    await expect(host.run('echo no room >&2; exit 1')).rejects.toThrow(/^no room$/);
    await expect(host.run('exit 255')).rejects.toThrow(/connection was lost/);
    const socket = /ControlPath=(.*)/.exec(calls().join('\n'))?.[1] ?? '';
    expect(existsSync(socket)).toBe(true);
    host.close();
    expect(existsSync(socket)).toBe(false);
    expect(calls().join(' ')).toMatch(/-i \/key -p 2222 -l root .*BatchMode=yes .*-N -- h1/);
  });

  test('reports the ssh error with a remedy', async () => {
    write('refuses', 'Host key verification failed.\n');
    await expect(SshHost.connect({ host: 'h1' }, { isInteractive: false })).rejects.toThrow(
      /verification failed.*run "ssh h1" once/,
    );
  });
});

test('prompts for the sudo password until it is correct', async () => {
  write('sudo', SUDO);
  write('id', '#!/bin/sh\necho 1000\n');
  const host = await SshHost.connect({ host: 'h1' }, { isInteractive: true });
  const prompts: boolean[] = [];
  await host.becomeRoot((name, isRetry) => {
    expect(name).toBe('ssh://h1');
    prompts.push(isRetry);
    return Promise.resolve(isRetry ? 'right' : 'wrong');
  });
  expect(prompts).toEqual([false, true]);
  expect(await host.run('cat', { data: Readable.from(['data']) })).toBe('data');
  expect(calls().join()).not.toMatch(/right|wrong/);
  host.close();
});

test.each([
  ['WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!', /ssh-keygen -R h1/],
  ['ada@h1: Permission denied (publickey).', /--identity.*"ssh -p 22 ada@h1"/],
  ['ssh: connect to host h1 port 22: Connection refused', /Connection refused$/],
  ['', /without an error message/],
])('suggests a remedy for "%s"', (stderr, remedy) => {
  expect(sshRemedy(stderr, { address: { user: 'ada', host: 'h1', port: 22 }, isInteractive: true })).toMatch(
    remedy,
  );
});
