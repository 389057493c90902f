import { spawnSync } from 'node:child_process';

import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';

import { ComposeReader, workerFailure } from './compose-reader.ts';

const WORKER = new URL('./compose-worker.ts', import.meta.url).href;

/** Sends one job to a worker, and prints the kind of its response or its error. */
const SCRIPT = `
import { Worker } from 'node:worker_threads';
const worker = new Worker(new URL(process.argv[1]), { execArgv: [] });
const end = (text) => { console.log(text); process.exit(); };
worker.on('error', (error) => end(error.message));
worker.on('message', ({ kind }) => kind === 'ready' || end(kind));
worker.postMessage({ kind: 'clean', source: 'services: {}', variables: {} });
`;

test('starts in a manager with a low priority that it may not raise', () => {
  // Root may raise its priority unless it drops CAP_SYS_NICE.
  const dropCapability = process.getuid?.() === 0 ? ['setpriv', '--bounding-set', '-sys_nice'] : [];
  const node = ['nice', '-n', '15', process.execPath, '--input-type=module', '-e', SCRIPT, WORKER];
  const { stdout, stderr } = spawnSync('env', [...dropCapability, ...node], { encoding: 'utf8' });
  expect(stdout.trim(), stderr).toBe('clean');
});

test('reports too_large only if the worker ran out of memory', () => {
  const full = Object.assign(new Error('limit'), { code: 'ERR_WORKER_OUT_OF_MEMORY' });
  const denied = Object.assign(new Error('uv_os_setpriority'), { code: 'ERR_SYSTEM_ERROR' });
  expect([full, denied].map((error) => workerFailure(error).code)).toEqual(['too_large', 'internal']);
});

test('parses ordinary files in order of arrival and before large ones, and bounds the queue', async () => {
  const reader = new ComposeReader(pino({ level: 'silent' }));
  onTestFinished(() => reader.close());
  const finished: number[] = [];
  const read = async (length: number): Promise<void> => {
    await reader.clean('services: {}\n#'.padEnd(length, '-'), {});
    finished.push(length);
  };
  // The queue timeout must not include the start of the worker.
  await reader.clean('services: {}', {});
  const ordinary = Array.from({ length: 30 }, (_, index) => 5000 - 100 * index);
  const accepted = [100, 90_000, 80_000, ...ordinary].map(read);
  await expect(read(100)).rejects.toMatchObject({ code: 'resource_exhausted' });
  await Promise.all(accepted);
  expect(finished).toEqual([100, ...ordinary, 80_000, 90_000]);
});
