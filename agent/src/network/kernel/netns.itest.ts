import { spawn, spawnSync } from 'node:child_process';
import { lstatSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

import { NetnsDirectory } from './netns.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-netns-'));
const directory = join(folder, 'netns');
const namespaces = new NetnsDirectory(directory);

afterAll(() => {
  namespaces.removeAll();
  namespaces.close();
  rmSync(folder, { recursive: true, force: true });
});

const current = (): number => statSync('/proc/thread-self/ns/net').ino;

test('hands a namespace over only to a process in it, and can enter it until it is removed', async () => {
  const inode = namespaces.create('a', current);
  expect(inode).not.toBe(current());

  namespaces.handOver('a', process.pid);
  namespaces.handOver('a', spawnSync('true').pid);
  expect(lstatSync(namespaces.pathOf('a')).isSymbolicLink()).toBe(false);
  expect(namespaces.enter('a', current)).toBe(inode);

  const program = namespaces.enter('a', () => spawn('sleep', ['60']));
  const ended = new Promise((resolve) => program.once('exit', resolve));
  namespaces.handOver('a', program.pid ?? 0);
  expect(readFileSync('/proc/self/mounts', 'utf8')).not.toContain(directory);
  expect(statSync(namespaces.pathOf('a')).ino).toBe(inode);

  program.kill();
  await ended;
  expect(namespaces.isAlive('a')).toBe(true);
  expect(namespaces.enter('a', current)).toBe(inode);
  namespaces.remove('a');
  expect(namespaces.isAlive('a')).toBe(false);
  expect(namespaces.list()).toEqual([]);
});
