import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { startListening } from '../host/held-socket.ts';
import { getActivatedSockets, listeningPaths } from './socket-activation.ts';

test('finds a listening socket in /proc/net/unix by its inode', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep given-'));
  const path = join(folder, 'docker.sock');
  const server = createServer();
  try {
    await startListening(server, { path });
    const { fd } = (server as unknown as { readonly _handle: { readonly fd: number } })._handle;
    const inode = String(statSync(`/proc/self/fd/${String(fd)}`).ino);
    expect(listeningPaths(readFileSync('/proc/self/net/unix', 'utf8')).get(inode)).toBe(path);
  } finally {
    server.close();
    rmSync(folder, { recursive: true });
  }
});

test('ignores sockets that were passed to another process', () => {
  expect(getActivatedSockets({ LISTEN_PID: '7', LISTEN_FDS: '2' }, 8)).toEqual(new Map());
  expect(getActivatedSockets({}, 8)).toEqual(new Map());
});

test('skips a descriptor that is not a listening socket', () => {
  expect(getActivatedSockets({ LISTEN_PID: '7', LISTEN_FDS: '1' }, 7)).toEqual(new Map());
});
