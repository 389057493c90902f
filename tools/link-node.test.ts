import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { sha256 } from './package/checksums.ts';

const BINARY = `node-linux-${process.arch}/bin/node`;
const LINKS = ['node_modules/node/bin/node', 'node_modules/.bin/node'];

let root: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function link(content: string): { readonly status: number | null; readonly stderr: string } {
  write(`node_modules/${BINARY}`, content);
  return spawnSync('sh', ['tools/link-node.sh'], { cwd: root, encoding: 'utf8' });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-link-node-'));
  cpSync(new URL('link-node.sh', import.meta.url), join(root, 'tools/link-node.sh'));
  write('packaging/pins/node.sha256', `${sha256('pinned')}  ${BINARY}\n`);
});

afterEach(() => {
  rmSync(root, { recursive: true, force: true });
});

test('links the pinned binary, also a second time', () => {
  expect([link('pinned').status, link('pinned').status]).toEqual([0, 0]);
  expect(LINKS.map((path) => readFileSync(join(root, path), 'utf8'))).toEqual(['pinned', 'pinned']);
});

test('rejects another binary and removes it from the PATH of npm scripts', () => {
  link('pinned');
  expect(link('other')).toMatchObject({ status: 1, stderr: expect.stringContaining(sha256('other')) });
  expect(LINKS.filter((path) => existsSync(join(root, path)))).toEqual([]);
});
