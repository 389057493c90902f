import { expect, test } from 'vitest';

import { usedKeys } from '@skep/compose/used-keys';

import { NAMES } from '../../compose/stack-files.ts';
import { coveringFiles, readKeysByFile } from './key-cover.ts';

test('finds keys in lists and merged anchors, and ignores user-defined names', () => {
  const text = `
x-base: &base { restart: always }
services:
  web: { <<: *base, environment: { image: a }, ports: [{ target: 80 }] }`;
  expect([...usedKeys(text)].toSorted()).toEqual([
    'services',
    'services.environment',
    'services.ports',
    'services.ports.target',
    'services.restart',
  ]);
});

test('a file is dropped when later choices cover its keys', () => {
  const files = { first: 'bcde', left: 'abc', right: 'def' };
  const keysByFile = new Map(Object.entries(files).map(([file, keys]) => [file, new Set(keys)]));
  expect(coveringFiles(keysByFile)).toEqual(['left', 'right']);
});

test('the files that the gate deploys use every key that any file uses', () => {
  const keysByFile = readKeysByFile();
  const union = (files: readonly string[]): Set<string> =>
    new Set(files.flatMap((file) => [...(keysByFile.get(file) ?? [])]));
  const files = coveringFiles(keysByFile);
  expect(union(files)).toEqual(union(NAMES));
  expect(union(files).size).toBeGreaterThan(100);
  expect(files.length).toBeLessThan(NAMES.length / 2);
});
