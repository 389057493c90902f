import { expect, test } from 'vitest';

import { parseGitUrl } from './git-url.ts';

test.each([
  ['https://host/a.git', { repository: 'https://host/a.git', reference: '', directory: '' }],
  ['git://host/a#v1', { repository: 'git://host/a', reference: 'v1', directory: '' }],
  ['git://host/a#:sub/dir', { repository: 'git://host/a', reference: '', directory: 'sub/dir' }],
  ['git@host:a#main:/x', { repository: 'git@host:a', reference: 'main', directory: 'x' }],
  ['me@host:a?tag=v1&subdir=x', { repository: 'me@host:a', reference: 'refs/tags/v1', directory: 'x' }],
  [
    'git://host/a?submodules=false&keep-git-dir&commit=abcd',
    {
      repository: 'git://host/a',
      reference: '',
      directory: '',
      hasSubmodules: false,
      keepsGitDir: true,
      checksum: 'abcd',
    },
  ],
])('%s is parsed', (text, expected) => {
  expect(parseGitUrl(text)).toEqual(expected);
});

test.each(['file:///etc', 'ext::sh -c true', '/etc', 'git://host/a#--upload-pack=x', 'git://host/a#m:../x'])(
  '%s is rejected',
  (text) => {
    expect(() => parseGitUrl(text)).toThrow(/repository/);
  },
);

test.each([
  ['brnch=a', /unexpected query/],
  ['ref=', /one value/],
  ['ref=a&ref=b', /one value/],
  ['submodules=no', /true or false/],
  ['tag=a#b', /one reference/],
  ['ref=-x', /invalid reference/],
  ['subdir=..', /outside/],
])('the query %s is rejected', (query, message) => {
  expect(() => parseGitUrl(`git://host/a?${query}`)).toThrow(message);
});
