import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';

import { SealedProgram } from './sealed-program.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealed-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('runs a program from a read-only copy', () => {
  const program = new SealedProgram('/bin/cat', join(folder, 'copy'));
  expect(program.path).toBe(join(folder, 'copy'));
  expect(program.path).toBe(join(folder, 'copy'));
  expect(spawnSync(program.path, { input: 'hello' }).stdout.toString()).toBe('hello');
  expect(() => {
    writeFileSync(program.path, 'other');
  }).toThrow(/EPERM/);
});

test('copies a replaced program again, and returns the source path if it is missing', () => {
  const source = join(folder, 'program');
  copyFileSync('/bin/true', source);
  const program = new SealedProgram(source, join(folder, 'link'));
  expect(readFileSync(program.path)).toEqual(readFileSync('/bin/true'));
  rmSync(source);
  expect(program.path).toBe(source);
  copyFileSync('/bin/false', source);
  expect(spawnSync(program.path).status).toBe(1);
});
