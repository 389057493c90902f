import { expect, test } from 'vitest';

import { forgeRepositoryOf } from './repository.ts';

type Options = Parameters<typeof forgeRepositoryOf>[1];

test.each<[string, Options, string]>([
  ['https://user:pw@github.com/a/b.git/', {}, 'github https://api.github.com a/b'],
  ['git@GitHub.com:a/b.js', {}, 'github https://api.github.com a/b.js'],
  ['ssh://git@gitlab.com/a/b/c.git', {}, 'gitlab https://gitlab.com/api/v4 a/b/c'],
  ['codeberg.org:a/b', {}, 'gitea https://codeberg.org/api/v1 a/b'],
  ['https://gitea.com/a/b', {}, 'gitea https://gitea.com/api/v1 a/b'],
  ['ssh://git@git.test:2222/a/b', { kind: 'github' }, 'github https://git.test/api/v3 a/b'],
  ['http://[::1]:3000/a/b.git', { kind: 'gitea' }, 'gitea http://[::1]:3000/api/v1 a/b'],
  [
    'https://git.test/x/a/b',
    { kind: 'gitea', apiUrl: 'https://git.test/x/' },
    'gitea https://git.test/x/api/v1 a/b',
  ],
  [
    'https://git.test/x/a/b',
    { kind: 'gitlab', apiUrl: 'https://git.test/x/api/v4' },
    'gitlab https://git.test/x/api/v4 a/b',
  ],
  [
    'git@git.test:x/a/b',
    { kind: 'gitlab', apiUrl: 'https://git.test/x/api/v4' },
    'gitlab https://git.test/x/api/v4 x/a/b',
  ],
])('derives the repository of %s', (url, options, expected) => {
  expect(Object.values(forgeRepositoryOf(url, options)).join(' ')).toBe(expected);
});

test.each<[string, Options, string]>([
  ['https://user:hunter2@git.test/a/b', {}, 'forge'],
  ['https://github.com/a/b', { kind: 'gitlab' }, 'forge'],
  ['https://user:hunter2@github.com/a', {}, 'forge'],
  ['/srv/git/a/b.git', { kind: 'gitea' }, 'forge'],
  ['file:///srv/b.git', { kind: 'gitea' }, 'forge'],
  ['https://git.test/x/a/b', { kind: 'gitea' }, 'apiUrl'],
  ['https://git.test/a/b', { kind: 'gitea', apiUrl: 'git.test' }, 'apiUrl'],
  ['https://git.test/a/b', { kind: 'gitea', apiUrl: 'https://user:hunter2@git.test' }, 'apiUrl'],
])('rejects %s with %o', (url, options, path) => {
  const derive = (): unknown => forgeRepositoryOf(url, options);
  expect(derive).toThrow(
    expect.objectContaining({ code: 'invalid_argument', fields: [expect.objectContaining({ path })] }),
  );
  expect(derive).not.toThrow('hunter2');
});
