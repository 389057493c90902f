import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { existsInRoot, readInRoot } from './system-calls.ts';

const RENAME_LOOP = `
  const { renameSync, writeFileSync } = require('node:fs');
  const { parentPort, workerData: path } = require('node:worker_threads');
  writeFileSync(path, '');
  parentPort.postMessage('started');
  for (;;) {
    renameSync(path, path + '.new');
    renameSync(path + '.new', path);
  }`;

let root: string;

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-in-root-'));
  mkdirSync(join(root, 'etc'));
  writeFileSync(join(root, 'users'), 'ada');
  symlinkSync('../users', join(root, 'etc/passwd'));
  symlinkSync('loop', join(root, 'loop'));
});

afterAll(() => {
  rmSync(root, { recursive: true });
});

test('a path that resolves to no file is missing', () => {
  const paths = ['/absent', '/users/below', '/loop', `/${'x'.repeat(300)}`];
  expect(paths.filter((path) => existsInRoot(root, path))).toEqual([]);
});

test('a file that cannot be opened is an error', async () => {
  const server = createServer().listen(join(root, 'socket'));
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  expect(() => readInRoot(root, '/socket', 100)).toThrow(`failed to open /socket in ${root}: ENXIO`);
});

test('a link through .. resolves while another file is being renamed', async () => {
  const worker = new Worker(RENAME_LOOP, { eval: true, workerData: join(root, 'other') });
  try {
    await once(worker, 'message');
    const results = Array.from({ length: 20_000 }, () => readInRoot(root, '/etc/passwd', 100));
    expect(new Set(results)).toEqual(new Set(['ada']));
  } finally {
    await worker.terminate();
  }
});
