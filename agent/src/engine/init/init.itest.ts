import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { buildInit } from './init-source.ts';

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-init-'));
  writeFileSync(join(directory, 'plain-script'), 'echo "script $1"', { mode: 0o755 });
  writeFileSync(join(directory, 'echo'), '', { mode: 0o644 });
});

afterAll(() => {
  rmSync(directory, { recursive: true });
});

describe.each([
  ['amd64', 'x64', '/usr/bin/qemu-x86_64'],
  ['arm64', 'arm64', '/usr/bin/qemu-aarch64'],
])('the init program for %s', (architecture, nodeArchitecture, emulator) => {
  let init: string[];

  beforeAll(() => {
    const path = join(directory, architecture);
    writeFileSync(path, buildInit(architecture) ?? '', { mode: 0o755 });
    init = [...(process.arch === nodeArchitecture ? [] : [emulator]), path, '--'];
  });

  function run(command: readonly string[], env: NodeJS.ProcessEnv = {}): unknown {
    const args = ['--pid', '--kill-child', '--mount-proc', ...init, ...command];
    const result = spawnSync('/usr/bin/unshare', args, {
      env,
      cwd: directory,
      encoding: 'utf8',
      timeout: 60_000,
      killSignal: 'SIGKILL',
    });
    return [result.status, `${result.stdout}${result.stderr}`.trim()];
  }

  test('passes on arguments, environment and exit status', () => {
    expect(run(['sh', '-c', 'echo "$PPID $A $0"; exit 200', 'x y'], { A: 'b' })).toEqual([200, '1 b x y']);
    expect(run(['/bin/sh', '-c', 'kill $$'])).toEqual([143, '']);
  });

  test('searches PATH like execvp', () => {
    expect(
      run(['echo', 'a'], { PATHS: '/', PATH: `/missing:/${'x'.repeat(9000)}:${directory}:/bin` }),
    ).toEqual([0, 'a']);
    expect(run(['plain-script', 'a'], { PATH: '/bin:' })).toEqual([0, 'script a']);
    expect(run(['./plain-script', 'b'])).toEqual([0, 'script b']);
  });

  test('reports a command that cannot run', () => {
    expect(run(['missing'])).toEqual([127, 'docker-init: exec missing failed: No such file or directory']);
    expect(run(['./echo'])).toEqual([
      126,
      'docker-init: exec ./echo failed: Permission denied or not executable',
    ]);
    expect(run([])).toEqual([1, 'usage: docker-init -- COMMAND [ARG...]']);
  });

  test('reaps orphans', () => {
    const script =
      'pid=$(sleep 100 >/dev/null & echo $!); kill $pid; while [ -e /proc/$pid ]; do sleep 0.01; done';
    expect(run(['sh', '-c', `${script}; echo reaped`])).toEqual([0, 'reaped']);
  });

  test.each([
    ['the command', {}, 'kill -KILL $!', '137\n'],
    ['the process group', { TINI_KILL_PROCESS_GROUP: '1' }, ':', '143\n'],
  ])('forwards a signal to %s', async (_name, env, action, expected) => {
    const script = `sleep 100 & trap '${action}; wait $!; echo $? >&3; exit' TERM; echo; while :; do sleep 0.01; done`;
    const [program = '', ...args] = init;
    const child = spawn(program, [...args, 'sh', '-c', `exec 3>&2 2>/dev/null; ${script}`], { env });
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    expect(await text(child.stderr)).toBe(expected);
  });
});
