import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { findImage, newestImage, readImage, unpackImage } from './image.ts';

const MIB = 1024 ** 2;
const directory = mkdtempSync(join(tmpdir(), 'skep-image-'));
const path = join(directory, 'skep-machine_0.1.0_amd64.tar');
const signal = new AbortController().signal;

beforeAll(() => {
  const disk = Buffer.alloc(8 * MIB);
  disk.write('begin');
  disk.write('end', 8 * MIB - 3);
  writeFileSync(join(directory, 'machine.json'), JSON.stringify({ version: '0.1.0', architecture: 'amd64' }));
  writeFileSync(join(directory, 'vmlinuz'), 'kernel');
  writeFileSync(join(directory, 'initrd'), 'first stage');
  writeFileSync(join(directory, 'disk.img.zst'), zstdCompressSync(disk));
  const members = ['machine.json', 'vmlinuz', 'initrd', 'disk.img.zst'];
  expect(spawnSync('tar', ['-cf', path, '-C', directory, ...members]).status).toBe(0);
});

afterAll(() => {
  rmSync(directory, { recursive: true });
});

describe('a machine image', () => {
  test('unpacks to a sparse disk', async () => {
    const machine = join(directory, 'machine');
    mkdirSync(machine);
    const image = await readImage(path);
    expect(image).toEqual({ path, version: '0.1.0', architecture: 'amd64' });
    await unpackImage({ image, directory: machine, diskBytes: 100 * MIB, signal });
    const disk = readFileSync(join(machine, 'disk.img'));
    expect(disk.length).toBe(100 * MIB);
    expect(disk.toString('latin1', 0, 5)).toBe('begin');
    expect(disk.toString('latin1', 8 * MIB - 3, 8 * MIB)).toBe('end');
    expect(statSync(join(machine, 'disk.img')).blocks * 512).toBeLessThan(MIB);
    expect(readFileSync(join(machine, 'vmlinuz'), 'utf8')).toBe('kernel');
  });

  test('is found as the newest file in the first directory that has one', () => {
    expect(findImage(['/nowhere', directory], 'amd64')).toBe(path);
    expect(() => findImage([directory], 'arm64')).toThrow(/specify one with --image/);
    const times: Record<string, number> = {
      'skep-machine_1_amd64.tar': 1,
      'skep-machine_2_amd64.tar': 2,
      'skep_3_amd64.tar': 3,
    };
    expect(newestImage(Object.keys(times), 'amd64', (name) => times[name] ?? 0)).toBe(
      'skep-machine_2_amd64.tar',
    );
  });

  test('is rejected if the file is missing or not an image', async () => {
    await expect(readImage(join(directory, 'vmlinuz'))).rejects.toThrow('is not a machine image');
    await expect(readImage(join(directory, 'missing.tar'))).rejects.toThrow('file not found');
  });
});
