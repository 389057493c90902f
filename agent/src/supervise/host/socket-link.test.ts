import { existsSync, mkdtempSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { linkSocket, unlinkSocket } from './socket-link.ts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-link-'));
});

afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

test('creates a link idempotently, and removes only its own', () => {
  const link = join(directory, 'run', 'docker.sock');
  expect([linkSocket(link, '/own.sock'), linkSocket(link, '/own.sock')]).toEqual([true, true]);
  expect(readlinkSync(link)).toBe('/own.sock');
  expect(linkSocket(link, '/other.sock')).toBe(false);
  unlinkSocket(link, '/other.sock');
  expect(readlinkSync(link)).toBe('/own.sock');
  unlinkSocket(link, '/own.sock');
  expect(existsSync(link)).toBe(false);
});

test('keeps an existing file', () => {
  const taken = join(directory, 'docker.sock');
  writeFileSync(taken, 'theirs');
  expect(linkSocket(taken, '/own.sock')).toBe(false);
  unlinkSocket(taken, '/own.sock');
  expect(readFileSync(taken, 'utf8')).toBe('theirs');
});
