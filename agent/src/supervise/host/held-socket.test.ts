import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { HeldSocket } from './held-socket.ts';

let directory: string;
let path: string;
let previous: Server;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-held-'));
  path = join(directory, 'docker.sock');
});

afterEach(() => {
  new HeldSocket(path).release();
  rmSync(directory, { recursive: true, force: true });
});

const serving = (text: string): Server => createServer((_, response) => response.end(text));

function get(): Promise<string> {
  return new Promise((resolve, reject) => {
    request({ socketPath: path, agent: false }, (response) => {
      response.setEncoding('utf8').once('data', resolve);
    })
      .once('error', reject)
      .end();
  });
}

const closed = (server: Server): Promise<void> => new Promise((resolve) => server.close(() => resolve()));

test('hands the same socket to the next server, and queues connections in between', async () => {
  const first = serving('first');
  await new HeldSocket(path).listen(first);
  const { ino } = statSync(path);
  expect(await get()).toBe('first');
  for (const name of ['second', 'third']) {
    await closed(name === 'second' ? first : previous);
    const early = get();
    const next = serving(name);
    await new HeldSocket(path).listen(next);
    expect(await early).toBe(name);
    expect(statSync(path).ino).toBe(ino);
    previous = next;
  }
  await closed(previous);
  new HeldSocket(path).release();
  expect(existsSync(path)).toBe(false);
  await expect(get()).rejects.toThrow('ENOENT');
});

test('creates a new socket if there is no holder', async () => {
  const server = serving('new');
  const dead = serving('dead');
  await new Promise<void>((resolve) => dead.listen(`${path}.old`, resolve));
  await new HeldSocket(path).listen(server);
  expect(await get()).toBe('new');
  await closed(server);
  await closed(dead);
});

test('replaces a socket that another process created at the path', async () => {
  const first = serving('first');
  await new HeldSocket(path).listen(first);
  await closed(first);
  rmSync(path);
  const earlier = serving('earlier');
  await new Promise<void>((resolve) => earlier.listen(path, resolve));
  const next = serving('next');
  await new HeldSocket(path).listen(next);
  expect(await get()).toBe('next');
  await closed(next);
  await closed(earlier);
});
