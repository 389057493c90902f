import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { neededLibraries, replacePrefix } from './elf.ts';

test('lists the libraries of a program, and none for a script', () => {
  expect(neededLibraries(readFileSync('/bin/ls'))).toContain('libc.so.6');
  expect(neededLibraries(Buffer.from('#!/bin/sh\n'))).toEqual([]);
});

test('replaces every prefix and keeps the length of each string', () => {
  const elf = Buffer.from('a\0-I/build/x -L/build\0/build/tz\0z');
  expect(replacePrefix(elf, '/build', '/usr').toString()).toBe('a\0-I/usr///x -L/usr//\0/usr///tz\0z');
});
