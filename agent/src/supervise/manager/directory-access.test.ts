import { expect, test } from 'vitest';

import { findInaccessibleDirectory, type DirectoryPermissions } from './directory-access.ts';

const manager = { uid: 900, gid: 901 };
const open: DirectoryPermissions = { uid: 0, gid: 0, mode: 0o40755 };

test.each([
  ['all accessible', {}, undefined],
  ['strict umask', { '/srv': { ...open, mode: 0o40700 } }, '/srv'],
  [
    'the first of two',
    { '/srv/skep': { ...open, mode: 0o40700 }, '/srv': { ...open, mode: 0o40750 } },
    '/srv',
  ],
  ['group access', { '/srv': { uid: 0, gid: 901, mode: 0o40710 } }, undefined],
  ['access for others but not for the group', { '/srv': { uid: 0, gid: 901, mode: 0o40705 } }, '/srv'],
  ['owned by the user', { '/srv/skep/data': { uid: 900, gid: 0, mode: 0o40700 } }, undefined],
] as [string, Record<string, DirectoryPermissions>, string | undefined][])(
  'finds the first inaccessible directory: %s',
  (_, special, expected) => {
    const statDirectory = (folder: string): DirectoryPermissions => special[folder] ?? open;
    expect(findInaccessibleDirectory('/srv/skep/data', manager, statDirectory)).toBe(expected);
  },
);

test('ignores directories that do not exist', () => {
  expect(findInaccessibleDirectory('/not/there/yet', manager)).toBeUndefined();
});
