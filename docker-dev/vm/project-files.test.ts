import { describe, expect, test } from 'vitest';

import { foldersNeededBy } from './project-files.ts';

describe('foldersNeededBy', () => {
  test('resolves dependencies from the nearest node_modules, as Node does', () => {
    const lock = {
      '': {},
      'node_modules/a': { dependencies: { b: '2', c: '1' } },
      'node_modules/a/node_modules/b': { dependencies: { c: '1' } },
      'node_modules/b': {},
      'node_modules/c': {},
      'node_modules/d': {},
    };
    expect(foldersNeededBy(lock, ['node_modules/a'])).toEqual([
      'node_modules/a',
      'node_modules/a/node_modules/b',
      'node_modules/c',
    ]);
  });

  test("includes a workspace's link, directory and dependencies", () => {
    const lock = {
      agent: { dependencies: { '@x/kernel': '1' } },
      'node_modules/@x/kernel': { link: true, resolved: 'libs/kernel' },
      'libs/kernel': { dependencies: { hash: '1' } },
      'node_modules/hash': {},
    };
    expect(foldersNeededBy(lock, ['agent'])).toEqual([
      'agent',
      'libs/kernel',
      'node_modules/@x/kernel',
      'node_modules/hash',
    ]);
  });

  test('includes optional and peer dependencies, skips optional peers, and terminates on cycles', () => {
    const lock = {
      'node_modules/a': {
        optionalDependencies: { native: '1', absent: '1' },
        peerDependencies: { peer: '1', extra: '1' },
        peerDependenciesMeta: { extra: { optional: true } },
      },
      'node_modules/native': {},
      'node_modules/extra': {},
      'node_modules/peer': { dependencies: { a: '1' } },
    };
    expect(foldersNeededBy(lock, ['node_modules/a'])).toEqual([
      'node_modules/a',
      'node_modules/native',
      'node_modules/peer',
    ]);
  });
});
