import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { readableProgram, type Program } from './readable-program.ts';

const NODE = 'node_modules/node/bin/node';
const POSTGRES = 'postgres/18';
const FILES = {
  'apps/manager/dist/manager.mjs': 'manager',
  'apps/console/out/_next/static/main.js': 'console',
  'prisma/migrations/1/migration.sql': 'migration',
  'node_modules/koffi/package.json': '{"optionalDependencies":{"@koromix/koffi-linux-x64":"1"}}',
  'node_modules/@koromix/koffi-linux-x64/package.json': '{}',
  [`${POSTGRES}/lib/libpq.so.5.1`]: 'library',
};

let top: string;
let source: Program;
let destination: string;

const inCheckout = (path: string): string => join(source.root, path);

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'skep-readable-'));
  const root = join(top, 'my $& büro');
  source = { root, node: join(root, NODE) };
  destination = join(top, 'copy');
  const all = { ...FILES, [NODE]: 'node', 'node_modules/vitest/package.json': '{}' };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(inCheckout(path)), { recursive: true });
    writeFileSync(inCheckout(path), text, { mode: path === NODE ? 0o700 : 0o600 });
  }
  symlinkSync('libpq.so.5.1', inCheckout(`${POSTGRES}/lib/libpq.so.5`));
  execFileSync('chmod', ['-R', 'go+rX', root]);
});

afterEach(() => {
  rmSync(top, { recursive: true, force: true });
});

function expectReadableCopy(program: Program): void {
  expect(program).toEqual({ root: destination, node: join(destination, 'bin/node') });
  const closed = ['!', '-perm', '-o=r', '-o', '-perm', '-u=x', '!', '-perm', '-o=x'];
  expect(execFileSync('find', [destination, ...closed], { encoding: 'utf8' })).toBe('');
  for (const [path, text] of Object.entries(FILES)) {
    expect(readFileSync(join(destination, path), 'utf8')).toBe(text);
  }
  expect(readFileSync(program.node, 'utf8')).toBe('node');
  expect(statSync(program.node).mode & 0o777).toBe(0o755);
  expect(readlinkSync(join(destination, POSTGRES, 'lib/libpq.so.5'))).toBe('libpq.so.5.1');
  expect(existsSync(join(destination, 'node_modules/vitest'))).toBe(false);
}

test('a world-readable checkout is used in place, even below a private directory', () => {
  expect(statSync(top).mode & 0o777).toBe(0o700);
  expect(readableProgram(source, destination)).toEqual(source);
  expect(existsSync(destination)).toBe(false);
});

test.each([
  ['.', 0o700],
  ['apps', 0o750],
  ['apps/manager/dist', 0o744],
  ['apps/console/out/_next/static/main.js', 0o600],
  ['prisma/migrations/1', 0o700],
  ['node_modules', 0o700],
  [`${POSTGRES}/lib/libpq.so.5.1`, 0o640],
  [NODE, 0o744],
])('a checkout whose %s is private is copied and keeps its mode', (path, mode) => {
  chmodSync(inCheckout(path), mode);
  expectReadableCopy(readableProgram(source, destination));
  expect(statSync(inCheckout(path)).mode & 0o777).toBe(mode);
});

test('a checkout created with umask 077 is copied under that umask', () => {
  execFileSync('chmod', ['-R', 'go=', source.root]);
  const before = process.umask(0o077);
  try {
    expectReadableCopy(readableProgram(source, destination));
  } finally {
    process.umask(before);
  }
});

test.each(['node_modules', 'apps/console/out', 'prisma/migrations/1/migration.sql'])(
  'a checkout whose %s is a symlink is copied',
  (path) => {
    renameSync(inCheckout(path), join(top, 'elsewhere'));
    symlinkSync(join(top, 'elsewhere'), inCheckout(path));
    expectReadableCopy(readableProgram(source, destination));
  },
);

test('a Node binary in a private directory outside the checkout is copied', () => {
  renameSync(source.node, join(top, 'node'));
  expectReadableCopy(readableProgram({ ...source, node: join(top, 'node') }, destination));
});

test('world-readable files are hard-linked, and the copy is reused', () => {
  chmodSync(source.root, 0o700);
  const copy = readableProgram(source, destination);
  expect(statSync(copy.node).ino).toBe(statSync(source.node).ino);
  expect(readableProgram(source, destination)).toEqual(copy);
});
