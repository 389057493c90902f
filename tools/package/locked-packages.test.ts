import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { output } from './command.ts';
import { findPackage } from './locked-packages.ts';

let root: string;
let integrity: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-locked-'));
  write('package/package.json', '{"name":"native-arm64","version":"1.0.0"}');
  write('package/addon.node', 'binary');
  output(['tar', '-czf', 'native.tgz', 'package'], { cwd: root });
  const archive = readFileSync(join(root, 'native.tgz'));
  integrity = `sha512-${createHash('sha512').update(archive).digest('base64')}`;
});

afterEach(() => {
  rmSync(root, { recursive: true, force: true });
});

/** The locked version is a local archive, so npm needs no registry. */
function download(lockedIntegrity: string): string {
  const entry = { version: `file:${root}/native.tgz`, integrity: lockedIntegrity };
  write('package-lock.json', JSON.stringify({ packages: { 'node_modules/native-arm64': entry } }));
  return findPackage(root, 'native-arm64', join(root, 'cache'));
}

test('downloads a package of another architecture', () => {
  expect(readFileSync(join(download(integrity), 'addon.node'), 'utf8')).toBe('binary');
});

test('rejects an archive that does not match the lock file', () => {
  expect(() => download('sha512-other')).toThrow('package-lock.json requires sha512-other');
});
