import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { CONTROL } from '@skep/buildkit';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { BuildHistory } from './build-history.ts';
import { BuildRun } from './build-run.ts';

let directory: string;
let history: BuildHistory;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'skep-history-'));
  history = new BuildHistory(directory, pino({ level: 'silent' }));
});

afterEach(async () => {
  await history.flush();
  await rm(directory, { recursive: true, force: true });
});

async function restart(): Promise<void> {
  await history.flush();
  history = new BuildHistory(directory, pino({ level: 'silent' }));
}

/** Starts a build. The returned function prints its lines and completes it. */
async function start(ref: string, frontendAttrs = {}): Promise<(...lines: string[]) => void> {
  const { progress, log } = new BuildRun(CONTROL.solveRequest.decode(CONTROL.solveRequest.encode({ ref })));
  const complete = await history.begin({ ref, frontend: '', frontendAttrs, exporters: [] }, log);
  const step = progress.begin('RUN make');
  return (...lines) => {
    lines.forEach((line) => step.log('stdout', line));
    step.end();
    complete({});
  };
}

async function output(ref: string): Promise<string> {
  let text = '';
  for await (const message of history.logs(ref, new AbortController().signal)) {
    text += Buffer.concat(CONTROL.statusResponse.decode(message).logs.map(({ msg }) => msg)).toString();
  }
  return text;
}

test('the last 50 builds survive a restart, including a long one that started first', async () => {
  const finishLong = await start('long');
  for (let index = 0; index < 51; index += 1) {
    (await start(`../${String(index)}`))();
  }
  finishLong('done');
  await restart();
  expect(await readdir(directory)).toHaveLength(50);
  expect([await history.has('../1'), await history.has('../2')]).toEqual([false, true]);
  expect(await output('long')).toBe('done');
});

test('a running build can be followed by several readers, and removed only when it has completed', async () => {
  const finish = await start('a');
  const readers = Promise.all([output('a'), output('a')]);
  await expect(history.remove('a')).rejects.toThrow('is running');
  finish('one', 'two');
  expect(await readers).toEqual(['onetwo', 'onetwo']);
  await history.remove('a');
  expect(await readdir(directory)).toEqual([]);
  await expect(history.remove('a')).rejects.toThrow('not found');
});

test('long output keeps its end, with a notice', async () => {
  (await start('a'))(...Array.from({ length: 300 }, () => 'x'.repeat(10_000)), 'the end');
  const text = await output('a');
  expect(text.length).toBeLessThan(1024 * 1024);
  expect(text).toMatch(/^\[output truncated.*\nx+the end$/);
});

test('credentials in a URL are masked', async () => {
  (await start('a', { context: 'https://me:token@git.test/app.git' }))();
  expect(await history.list()).toMatchObject([
    { frontendAttrs: { context: 'https://xxxxx@git.test/app.git' }, completedSteps: 1 },
  ]);
});

test('a corrupt record does not affect the others', async () => {
  (await start('a'))();
  (await start('b'))();
  await restart();
  const [name = ''] = await readdir(directory);
  await writeFile(join(directory, name, 'record'), 'garbage');
  expect(await history.list()).toHaveLength(1);
});
