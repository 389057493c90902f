import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { PACK_ARCHIVE, PACK_DEB } from './pack-scripts.ts';
import { pack } from './package-source.ts';

let folder = '';
const root = (): string => join(folder, 'root');

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-pack-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

const output = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' });

function put(path: string, content: string, mode = 0o644): void {
  const target = join(root(), path);
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, content, { mode });
}

test('packs a tarball installation with install.sh at the top level', async () => {
  put('usr/lib/skep/bin/node', 'program', 0o755);
  put('usr/lib/skep/install.sh', 'installer', 0o755);
  put('usr/lib/skep/shipped/etc/skep/swarmd.yaml', 'as it came');
  put('usr/lib/skep/installed-files', '/etc/skep/swarmd.yaml\n/usr/bin/swarm\n');
  put('etc/skep/swarmd.yaml', 'of this host');
  put('usr/bin/swarm', 'command', 0o755);
  const { path } = await pack(PACK_ARCHIVE, folder, 'skep.tar.gz', root());
  const list = output('tar', '-tvf', path);
  const files = list
    .split('\n')
    .flatMap((line) => /^(-\S+).* (skep\/\S+)$/.exec(line)?.slice(1).join(' ') ?? []);
  expect(files.toSorted()).toEqual([
    '-rw-r--r-- skep/files/etc/skep/swarmd.yaml',
    '-rwxr-xr-x skep/files/usr/bin/swarm',
    '-rwxr-xr-x skep/files/usr/lib/skep/bin/node',
    '-rwxr-xr-x skep/install.sh',
  ]);
  expect(output('tar', '-xOf', path, 'skep/files/etc/skep/swarmd.yaml')).toBe('as it came');
});

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

test('packs a dpkg installation without local configuration changes', async () => {
  put('usr/lib/skep/bin/node', 'program', 0o755);
  put('etc/skep/swarmd.yaml', 'of this host');
  put('usr/lib/skep/shipped/etc/skep/swarmd.yaml', 'as it came');
  put('etc/skep/other.yaml', 'as it came');
  put('var/lib/dpkg/info/skep.postinst', '#!/bin/sh\nexit 0\n', 0o755);
  put('var/lib/dpkg/info/skep.conffiles', '/etc/skep/swarmd.yaml\n/etc/skep/other.yaml\n');
  const paths = [
    '/.',
    '/usr',
    '/usr/lib',
    '/usr/lib/skep',
    '/usr/lib/skep/bin',
    '/usr/lib/skep/bin/node',
    '/usr/share/doc/gone',
  ];
  const settings = ['/etc', '/etc/skep', '/etc/skep/swarmd.yaml', '/etc/skep/other.yaml'];
  put('var/lib/dpkg/info/skep.list', `${[...paths, ...settings].join('\n')}\n`);
  put(
    'var/lib/dpkg/status',
    [
      'Package: skep',
      'Status: install ok installed',
      'Maintainer: Skep <skep@localhost>',
      'Architecture: all',
      'Version: 9.8.7',
      'Depends: crun | runc',
      'Conffiles:',
      ` /etc/skep/swarmd.yaml ${md5('as it came')}`,
      ` /etc/skep/other.yaml ${md5('as it came')}`,
      'Description: Docker-compatible swarm',
      ' More of it.',
      '',
    ].join('\n'),
  );
  const { path } = await pack(PACK_DEB, folder, 'skep.deb', root());
  const deb = (...args: string[]): string => output('dpkg-deb', ...args);
  expect(deb('--field', path)).toBe(
    'Package: skep\nMaintainer: Skep <skep@localhost>\nArchitecture: all\nVersion: 9.8.7\n' +
      'Depends: crun | runc\nDescription: Docker-compatible swarm\n More of it.\n',
  );
  expect(deb('--info', path, 'conffiles')).toBe('/etc/skep/swarmd.yaml\n/etc/skep/other.yaml\n');
  expect(deb('--info', path, 'postinst')).toBe(
    readFileSync(join(root(), 'var/lib/dpkg/info/skep.postinst'), 'utf8'),
  );
  const contents = deb('--contents', path);
  expect(contents).toMatch(/^-rwxr-xr-x root\/root .* \.\/usr\/lib\/skep\/bin\/node$/m);
  expect(contents).toContain('./etc/skep/other.yaml');
  deb('--extract', path, join(folder, 'unpacked'));
  expect(readFileSync(join(folder, 'unpacked/etc/skep/swarmd.yaml'), 'utf8')).toBe('as it came');
});

test('reports why an installation cannot be packed, and suggests --package', async () => {
  await expect(pack(PACK_ARCHIVE, folder, 'skep.tar.gz', root())).rejects.toThrow(
    /usr\/lib\/skep.*--package/s,
  );
});
