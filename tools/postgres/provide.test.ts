import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { providePostgres, type Source } from './provide.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-provide-'));
});

afterEach(() => {
  rmSync(root, { recursive: true, force: true });
});

const source = (major: string, failure?: string): Source => ({
  name: `source ${major}`,
  stage: (destination) => {
    mkdirSync(join(destination, major), { recursive: true });
    if (failure !== undefined) {
      throw new Error(failure);
    }
  },
});

function provide(key: string, ...sources: readonly Source[]): string[] {
  const lines: string[] = [];
  providePostgres(root, key, sources, (line) => lines.push(line));
  return lines;
}

const majors = (): string[] => readdirSync(join(root, 'postgres'));

test('reports a failed source, discards its files and uses the next one', () => {
  expect(provide('a', source('18', 'offline'), source('15'))[0]).toContain('source 18: offline');
  expect(majors()).toEqual(['15']);
});

test('unpacks again for a new key, but not when a source disappears', () => {
  provide('a', source('18'), source('15'));
  expect(provide('a', source('15'))).toEqual([]);
  expect(provide('b', source('18'))).toEqual(['unpacked PostgreSQL from source 18']);
});

test('uses a source that has become available, and keeps the version that wrote the data', () => {
  provide('a', source('15'));
  provide('a', source('18'), source('15'));
  expect(majors()).toEqual(['15', '18']);
});

test('keeps the previous PostgreSQL if every source fails', () => {
  provide('a', source('15'));
  expect(() => provide('b', source('18', 'offline'))).toThrow('install micromamba');
  expect(majors()).toEqual(['15']);
});
