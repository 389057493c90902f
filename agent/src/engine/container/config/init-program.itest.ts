import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { findInitProgram, isStaticProgram } from './init-program.ts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-init-'));
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

test('recognizes only statically linked executables', () => {
  const head = (path: string): Buffer => readFileSync(path).subarray(0, 4096);
  expect(isStaticProgram(head('/bin/busybox'))).toBe(true);
  expect(isStaticProgram(head('/bin/cat'))).toBe(false);
  expect(isStaticProgram(Buffer.from('#!/bin/sh\n'.padEnd(100)))).toBe(false);
  expect(isStaticProgram(Buffer.alloc(0))).toBe(false);
});

test('skips a dynamically linked init in favor of a static one', () => {
  copyFileSync('/bin/cat', join(directory, 'docker-init'));
  copyFileSync('/bin/busybox', join(directory, 'tini'));
  expect(findInitProgram(directory)).toBe(join(directory, 'tini'));
});
