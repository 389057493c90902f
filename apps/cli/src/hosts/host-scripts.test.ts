import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { parseHostFacts } from './host-facts.ts';
import { INSTALL, JOIN, LEAVE, INSPECT, START, UNINSTALL } from './host-scripts.ts';
import { remoteCommand, scriptInput } from './remote-script.ts';

/** Holds fake programs, each of which appends its arguments to `calls`. */
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-host-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

function program(name: string, script = ''): void {
  const path = join(folder, name);
  writeFileSync(path, `#!/bin/sh\necho "${name} $*" >>"${folder}/calls"\n${script}\n`);
  chmodSync(path, 0o755);
}

const calls = (): string[] => {
  const path = join(folder, 'calls');
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
};

interface ScriptResult {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a script as the host's login shell would. */
async function onHost(
  script: string,
  variables: Readonly<Record<string, string>> = {},
  data: Buffer | string = '',
  { shell = 'sh', password }: { readonly shell?: string; readonly password?: string } = {},
): Promise<ScriptResult> {
  // Bash reads ~/.bashrc when its stdin is a socket, as under sshd.
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, HOME: folder };
  const child = spawn(shell, ['-c', remoteCommand('root')], { env, stdio: 'pipe' });
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => (output.stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output.stderr += chunk.toString()));
  child.stdin.on('error', () => undefined);
  child.stdin.write(scriptInput(script, variables, password));
  child.stdin.end(data);
  const [status] = (await once(child, 'close')) as [number | null];
  return { status, ...output };
}

describe('the script loader', () => {
  test.each(['sh', 'bash'])('passes variables and data unchanged in %s', async (shell) => {
    const value = `it's "$HOME" \\n \`x\` 100%`;
    const output = await onHost('printf "%s|" "$value"; cat; exit 3', { value }, 'first\nsecond \\ \n', {
      shell,
    });
    expect(output).toEqual({ status: 3, stdout: `${value}|first\nsecond \\ \n`, stderr: '' });
  });

  test('ignores a password that sudo did not consume', async () => {
    const output = await onHost('echo done', {}, '', { password: 'echo stolen' });
    expect(output).toEqual({ status: 0, stdout: 'done\n', stderr: '' });
  });

  test('does not run a truncated script', () => {
    const half = scriptInput('echo one').replace('#skep end\n', '');
    const { status, stdout } = spawnSync('sh', ['-c', remoteCommand('root')], {
      input: half,
      encoding: 'utf8',
    });
    expect({ status, stdout }).toEqual({ status: 125, stdout: '' });
  });
});

test('the inspect script reports the host facts', async () => {
  program(
    'swarm',
    'case "$*" in --version) echo 9.8.7 ;; *) printf \'{\\n "state": "inactive"\\n}\\n\' ;; esac',
  );
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const manager = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const { stdout, stderr } = await onHost(INSPECT, { managers: manager });
  server.close();
  const facts = parseHostFacts(stdout);
  expect(stderr).toBe('');
  expect(facts).toMatchObject({
    skep: '9.8.7',
    info: { state: 'inactive' },
    reachableManagers: [manager],
    hasOverlay: true,
  });
  expect(facts.machine).toBe(spawnSync('uname', ['-m'], { encoding: 'utf8' }).stdout.trim());
  expect(Math.abs(facts.clockS - Date.now() / 1000)).toBeLessThan(60);
  expect(facts.dataBytes).toBeGreaterThan(0);
});

test("the port check does not run the user's bash startup file", async () => {
  program('swarm');
  writeFileSync(join(folder, '.bashrc'), 'exit 1\n');
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const manager = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const { stdout } = await onHost(INSPECT, { managers: manager });
  server.close();
  expect(parseHostFacts(stdout).reachableManagers).toEqual([manager]);
});

const leftovers = (): string[] => readdirSync('/var/tmp').filter((name) => name.startsWith('skep-package.'));

describe('installing', () => {
  test('installs a .deb with apt and removes the file', async () => {
    program('apt-get', `for file; do :; done; cp "$file" "${folder}/received"`);
    const before = leftovers();
    const data = Buffer.from([0, 10, 13, 255, 35, 10]);
    expect(await onHost(INSTALL, { name: 'skep.deb', size: '6' }, data)).toMatchObject({
      status: 0,
      stderr: '',
    });
    expect(readFileSync(join(folder, 'received'))).toEqual(data);
    expect(calls()).toEqual([
      expect.stringMatching(/--no-remove .*--force-confold install \/var\/tmp\/skep-package\..*\/skep\.deb$/),
    ]);
    expect(leftovers()).toEqual(before);
  });

  test("updates the package lists before failing, and reports apt's error", async () => {
    program('apt-get', 'echo "Reading package lists..."; echo "E: Unable to locate package crun"; exit 100');
    const output = await onHost(INSTALL, { name: 'skep.deb', size: '1' }, 'x');
    expect(output).toMatchObject({ status: 1, stderr: 'apt-get: E: Unable to locate package crun\n' });
    expect(calls().map((call) => /install|update/.exec(call)?.[0])).toEqual(['install', 'update']);
  });

  test('rejects an incomplete upload', async () => {
    program('apt-get');
    const output = await onHost(INSTALL, { name: 'skep.deb', size: '10' }, 'half');
    expect(output).toMatchObject({ status: 1, stderr: 'the package upload is incomplete\n' });
    expect(calls()).toEqual([]);
  });

  test.each(['dnf install', 'zypper install', 'apt-get install', 'pacman -S'])(
    'installs the dependencies of an archive with %s',
    async (command) => {
      const [manager = ''] = command.split(' ');
      program(manager, `touch "${folder}/has-crun"`);
      // Matches the message of the real install.sh, which the next test checks.
      const installer = `[ -e "${folder}/has-crun" ] || { echo "install.sh: packages are missing; install them first: ${command} conmon crun" >&2; exit 1; }\necho installed >>"${folder}/calls"`;
      writeFileSync(join(folder, 'install.sh'), installer);
      const { stdout } = spawnSync('tar', ['-C', folder, '--transform', 's,^,skep-1/,', '-cz', 'install.sh']);
      const size = String(stdout.length);
      expect(await onHost(INSTALL, { name: 'skep.tar.gz', size }, stdout)).toMatchObject({
        status: 0,
        stderr: '',
      });
      expect(calls().at(-2)).toMatch(new RegExp(`^${manager} .*conmon crun$`));
      expect(calls().at(-1)).toBe('installed');
    },
  );

  test('matches how install.sh reports missing packages', () => {
    const path = fileURLToPath(new URL('../../../../packaging/scripts/install.sh', import.meta.url));
    const script = readFileSync(path, 'utf8');
    expect(script).toContain('install them first: pacman -S$missing');
    expect(script).toContain('install them first: $manager install$missing');
  });
});

describe('swarmd', () => {
  test('is started with the start command on hosts without systemd', async () => {
    program('swarm', `[ -e "${folder}/started" ]`);
    expect(await onHost(START, { start: `touch ${folder}/started` })).toMatchObject({
      status: 0,
      stderr: '',
    });
    expect(await onHost(START, { start: 'exit 1' })).toMatchObject({ status: 0 });
  });

  test('receives the join token on stdin, not as an argument', async () => {
    program('swarm', `cat >"${folder}/request"; echo '{"nodeId":"n1"}'`);
    const request = '{"token":"SWMTKN-1-secret"}';
    expect(await onHost(JOIN, { request })).toMatchObject({ status: 0, stdout: '{"nodeId":"n1"}\n' });
    expect(readFileSync(join(folder, 'request'), 'utf8')).toBe(request);
    expect(calls().join()).not.toContain('secret');
    expect(remoteCommand('sudo')).not.toContain('secret');
  });

  test('retries the leave until the demotion has reached the host', async () => {
    program(
      'swarm',
      `[ -e "${folder}/asked" ] || { touch "${folder}/asked"; echo "error: a manager" >&2; exit 6; }`,
    );
    expect(await onHost(LEAVE)).toMatchObject({ status: 0, stderr: '' });
    expect(calls()).toHaveLength(2);
  });
});

test.each([
  ['installed', '', 'remove skep'],
  ['installed', '--purge', 'purge skep'],
  ['config-files', '--purge', 'purge skep'],
  ['config-files', '', undefined],
])('uninstalls a package in state %s (%s)', async (state, purge, verb) => {
  program('dpkg-query', `printf %s ${state}`);
  program('apt-get');
  expect(await onHost(UNINSTALL, { purge })).toMatchObject({ status: 0, stderr: '' });
  const last = calls().findLast((call) => call.startsWith('apt-get'));
  expect(last?.split(' ').slice(-2).join(' ')).toBe(verb);
});
