import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

// Plain JavaScript without types: it runs before anything is installed.
const { isInstalled, isStatic } = (await import(new URL('prerequisites.mjs', import.meta.url).href)) as {
  readonly isInstalled: (program: string) => boolean;
  readonly isStatic: (elf: Buffer) => boolean;
};

const PT_LOAD = 1;
const PT_INTERP = 3;

/** Builds the headers of a 64-bit ELF file with these segment types. The test cannot rely on an installed busybox. */
function program(...segments: readonly number[]): Buffer {
  const elf = Buffer.alloc(64 + 56 * segments.length);
  elf.write('\x7fELF\x02\x01\x01', 'latin1');
  elf.writeBigUInt64LE(64n, 32);
  elf.writeUInt16LE(56, 54);
  elf.writeUInt16LE(segments.length, 56);
  segments.forEach((type, index) => elf.writeUInt32LE(type, 64 + 56 * index));
  return elf;
}

test('distinguishes static binaries from dynamic binaries and scripts', () => {
  expect(isStatic(program(PT_LOAD, PT_LOAD))).toBe(true);
  expect(isStatic(program(PT_LOAD, PT_INTERP, PT_LOAD))).toBe(false);
  expect(isStatic(readFileSync('/bin/ls'))).toBe(false);
  expect(isStatic(Buffer.from('#!/bin/sh\n'))).toBe(false);
});

test('busybox counts as installed only if the given file is static', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-busybox-'));
  const busybox = join(folder, 'busybox');
  const found = [undefined, program(PT_LOAD, PT_INTERP), program(PT_LOAD)].map((content) => {
    if (content !== undefined) {
      writeFileSync(busybox, content);
    }
    return isInstalled(busybox);
  });
  rmSync(folder, { recursive: true });
  expect(found).toEqual([false, false, true]);
});
