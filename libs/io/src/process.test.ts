import { existsSync, readFileSync } from 'node:fs';

import { until } from '@skep/kernel/testing';
import { expect, test } from 'vitest';

import { CommandError, run, runChecked, runSync, spawn, waitForExit } from './process.ts';

const FAILS = ['-c', 'echo out; echo err >&2; exit 3'];

test('returns the exit code and both outputs', async () => {
  expect(await run('sh', FAILS)).toEqual({ exitCode: 3, stdout: Buffer.from('out\n'), stderr: 'err\n' });
  expect((await run('sh', FAILS, { discard: 'stdout' })).stdout).toHaveLength(0);
  expect((await run('sh', FAILS, { discard: 'stderr' })).stderr).toBe('');
});

test('passes input, directory and environment', async () => {
  const options = { input: 'in ', cwd: '/', env: { ONLY: 'this' } };
  expect(await runChecked('/bin/sh', ['-c', 'cat; echo $PWD $ONLY $HOME'], options)).toBe('in / this\n');
});

test('tolerates a program that does not read its input', async () => {
  expect((await run('true', [], { input: 'x'.repeat(1_000_000) })).exitCode).toBe(0);
});

test('rejects with the system error if the program is missing', async () => {
  await expect(run('/nonexistent', [], { input: 'x' })).rejects.toMatchObject({ code: 'ENOENT' });
  await expect(waitForExit(spawn('/nonexistent'))).rejects.toMatchObject({ code: 'ENOENT' });
});

test('a timeout kills a program that ignores SIGTERM, even if its child keeps the pipes open', async () => {
  const startMs = performance.now();
  const { exitCode } = await run('sh', ['-c', 'trap "" TERM; sleep 10; true'], { timeoutMs: 100 });
  expect(exitCode).toBeNull();
  expect(performance.now() - startMs).toBeLessThan(9000);
});

test('killGroup also kills the children of the program', async () => {
  const { stdout } = await run('sh', ['-c', 'sleep 100 & echo $!; wait'], {
    timeoutMs: 1000,
    killGroup: true,
  });
  const stat = `/proc/${String(Number.parseInt(stdout.toString(), 10))}/stat`;
  expect(stat).toMatch(/\d/);
  await until(() => !existsSync(stat) || readFileSync(stat, 'utf8').includes(') Z '));
});

test('rejects with the reason of the signal, before or after the start', async () => {
  const abort = new AbortController();
  const running = run('sleep', ['100'], { signal: abort.signal });
  abort.abort(new Error('stopped'));
  await expect(running).rejects.toThrow('stopped');
  await expect(run('sleep', ['100'], { signal: abort.signal })).rejects.toThrow('stopped');
});

test('limits standard output, and keeps the end of standard error', async () => {
  await expect(run('yes', [], { stdoutBytesMax: 1024 })).rejects.toMatchObject({ code: 'too_large' });
  expect((await run('printf', ['1234'], { stdoutBytesMax: 4 })).stdout).toHaveLength(4);
  const { stderr } = await run('sh', ['-c', 'seq 100000 >&2']);
  expect(stderr).toHaveLength(64 * 1024);
  expect(stderr.endsWith('\n100000\n')).toBe(true);
});

test('runChecked reports the command and its standard error', async () => {
  const message = `Command failed: sh ${FAILS.join(' ')}\nerr\n`;
  await expect(runChecked('sh', FAILS)).rejects.toMatchObject({ message, stderr: 'err\n' });
});

test('runSync reports every kind of failure in `error`', () => {
  expect(runSync('cat', [], { input: 'in' })).toEqual({ stdout: 'in', stderr: '', error: undefined });
  expect(runSync('sh', FAILS)).toEqual({ stdout: 'out\n', stderr: 'err\n', error: expect.any(CommandError) });
  expect(runSync('/nonexistent', [])).toMatchObject({ stdout: '', stderr: '', error: { code: 'ENOENT' } });
  expect(runSync('sleep', ['100'], { timeoutMs: 50 }).error).toMatchObject({ code: 'ETIMEDOUT' });
});
