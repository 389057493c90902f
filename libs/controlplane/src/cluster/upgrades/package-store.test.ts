import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { inspectPackage } from './package-file.ts';
import { PackageStore, type PackageState } from './package-store.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-packages-'));

function run(...[program = '', ...args]: readonly string[]): void {
  const { status, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  expect([status, stderr]).toEqual([0, '']);
}

/** Builds a package with dpkg-deb. Its files take more than one tar block. */
function makeDeb(path: string, fields: Readonly<Record<string, string>>, compression: string): void {
  const tree = mkdtempSync(join(folder, 'tree-'));
  mkdirSync(join(tree, 'DEBIAN'));
  const all = { Package: 'skep', Version: '0.2.0~rc.1', Architecture: 'amd64', ...fields };
  const control = Object.entries(all).map(([name, value]) => `${name}: ${value}\n`);
  const rest = 'Maintainer: Skep <skep@localhost>\nDescription: a test\n';
  writeFileSync(join(tree, 'DEBIAN/control'), control.join('') + rest);
  writeFileSync(join(tree, 'DEBIAN/conffiles'), '');
  writeFileSync(join(tree, 'content'), 'x'.repeat(5_000));
  run('dpkg-deb', '--root-owner-group', `-Z${compression}`, '--build', tree, path);
}

function makeTarball(path: string, name: string, compression: string): void {
  mkdirSync(join(folder, name, 'files'), { recursive: true });
  run('tar', compression, '--create', '--file', path, '--directory', folder, name);
}

beforeAll(() => {
  makeDeb(join(folder, 'skep.deb'), {}, 'gzip');
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

describe('inspectPackage', () => {
  test.each(['gzip', 'xz', 'zstd', 'none'])('a .deb packed with %s', async (compression) => {
    const path = join(folder, `${compression}.deb`);
    makeDeb(path, { Architecture: 'arm64' }, compression);
    expect(await inspectPackage(path)).toEqual({ kind: 'deb', architecture: 'arm64', version: '0.2.0~rc.1' });
  });

  test.each(['--gzip', '--xz'])('a tarball packed with %s', async (compression) => {
    const path = join(folder, `tarball${compression}`);
    makeTarball(path, 'skep-0.2.0+20261220.5150bf4-linux-x64', compression);
    const version = '0.2.0+20261220.5150bf4';
    expect(await inspectPackage(path)).toEqual({ kind: 'tar', architecture: 'amd64', version });
  });

  test('rejects other files with the reason', async () => {
    const path = join(folder, 'other');
    const refusal = async (): Promise<string> => inspectPackage(path).then(String, String);
    makeDeb(path, { Package: 'nginx' }, 'gzip');
    expect(await refusal()).toContain('not a Skep package: the package name is "nginx"');
    makeDeb(path, { Architecture: 'all' }, 'gzip');
    expect(await refusal()).toContain('its architecture is "all"');
    makeTarball(path, 'nginx-1.27', '--gzip');
    expect(await refusal()).toContain('neither a .deb nor a Skep tarball');
    for (const content of ['', 'text', '!<arch>\n', '!<arch>\ndebian-binary', '\u001f\u008bbroken']) {
      writeFileSync(path, content, 'latin1');
      expect(await refusal()).toContain('not a Skep package');
    }
  });
});

describe('PackageStore', () => {
  let store: PackageStore;
  const file = (): Buffer => readFileSync(join(folder, 'skep.deb'));
  const digestOf = (data: Buffer): string => createHash('sha256').update(data).digest('hex');
  const write = (data: Buffer, offset: number, end: number, digest = digestOf(data)): Promise<PackageState> =>
    store.write({ digest, sizeBytes: data.length, offset, data: data.subarray(offset, end) });

  beforeEach(() => {
    store = new PackageStore(mkdtempSync(join(folder, 'shelf-')));
  });

  test('accepts a file in parts, resumes after a lost part, and serves it', async () => {
    const data = file();
    expect(await write(data, 0, 100)).toEqual({ heldBytes: 100 });
    expect(await write(data, 0, 100)).toEqual({ heldBytes: 100 });
    expect(await write(data, 300, 400)).toEqual({ heldBytes: 100 });
    expect(store.find(digestOf(data))).toBeUndefined();
    const complete = await write(data, 100, data.length);
    expect(complete.package).toMatchObject({ version: '0.2.0~rc.1', sizeBytes: data.length });
    expect(store.find(digestOf(data))).toEqual(complete.package);
    expect(await write(data, 0, 100)).toEqual(complete);
    const parts = [await store.read(digestOf(data), 0, 200), await store.read(digestOf(data), 200, 1e6)];
    expect(Buffer.concat(parts).equals(data)).toBe(true);
    expect(await store.read(digestOf(data), data.length, 200)).toHaveLength(0);
    store.clear();
    expect(store.find(digestOf(data))).toBeUndefined();
  });

  test('discards a file with the wrong digest or size, or that is not a package', async () => {
    const data = file();
    await expect(write(data, 0, data.length, 'f'.repeat(64))).rejects.toThrow(
      'digest of the uploaded file does not match',
    );
    await expect(write(Buffer.from('text'), 0, 4)).rejects.toThrow('not a Skep package');
    const digest = digestOf(data);
    await expect(store.write({ digest, sizeBytes: 10, offset: 0, data })).rejects.toThrow(
      'larger than its declared size',
    );
    expect(await write(data, 0, data.length)).toHaveProperty('package');
  });

  test('accepts a package again whose record a power loss left empty', async () => {
    const data = file();
    const directory = mkdtempSync(join(folder, 'store-'));
    writeFileSync(join(directory, `${digestOf(data)}.json`), '');
    store = new PackageStore(directory);
    expect(await write(data, 0, data.length)).toHaveProperty('package');
  });

  test('reports insufficient disk space', async () => {
    const part = { digest: 'a'.repeat(64), sizeBytes: 1e15, offset: 0, data: Buffer.from('x') };
    await expect(store.write(part)).rejects.toMatchObject({ code: 'resource_exhausted' });
    expect(readdirSync(folder)).not.toContain(`${part.digest}.part`);
  });
});
