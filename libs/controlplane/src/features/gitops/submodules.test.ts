import { unwrap } from '@skep/kernel';
import { expect, test } from 'vitest';

import { parseGitAddress } from './git-address.ts';
import { submoduleAddress } from './submodules.ts';

const resolve = (parent: string, url: string): string =>
  submoduleAddress(unwrap(parseGitAddress(parent)), { path: 'lib', url }).url;

test.each([
  ['https://git.example/team/shop.git', '../lib.git', 'https://git.example/team/lib.git'],
  ['git@git.example:team/shop.git', '../../other/lib', 'git@git.example:other/lib'],
  ['ssh://git@git.example:2222/team/shop', '../lib', 'ssh://git@git.example:2222/team/lib'],
  ['https://git.example/team/shop.git', 'git@git.example:team/lib.git', 'https://git.example/team/lib.git'],
  ['git@git.example:team/shop.git', 'https://git.example/team/lib.git', 'git@git.example:team/lib.git'],
  ['git@git.example:team/shop.git', 'https://other.example/lib.git', 'https://other.example/lib.git'],
])('in %s, %s is %s', (parent, url, expected) => {
  expect(resolve(parent, url)).toBe(expected);
});

test.each(['/srv/lib.git', 'file:///srv/lib.git', 'ext::true'])('rejects %s', (url) => {
  expect(() => resolve('https://git.example/shop.git', url)).toThrow('cannot fetch the submodule lib');
});
