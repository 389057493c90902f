import { expect, test } from 'vitest';

import {
  CredentialHelper,
  RegistryHost,
  RepositoryPrefix,
  imageRepositoryOf,
} from './registry-credentials.ts';

test.each([
  ['nginx', 'docker.io', 'library/nginx'],
  ['team/web:1.2', 'docker.io', 'team/web'],
  ['index.docker.io/nginx', 'docker.io', 'library/nginx'],
  ['localhost/web', 'localhost', 'web'],
  ['localhost:5000/web:2', 'localhost:5000', 'web'],
  ['[::1]:5000/team/web', '[::1]:5000', 'team/web'],
  ['Registry.Example.com/a/b/c@sha256:00', 'registry.example.com', 'a/b/c'],
  ['registry.example.com/web:1@sha256:00', 'registry.example.com', 'web'],
])('%s is in the registry %s and the repository %s', (image, registry, repository) => {
  expect(imageRepositoryOf(image)).toEqual({ registry, repository });
});

test.each(['../evil', '/bin/sh', 'a b', 'ecr-login;id', '-x', 'A', ''])(
  'rejects the credential helper name %j',
  (name) => {
    expect(CredentialHelper.safeParse(name).success).toBe(false);
  },
);

test.each(['https://example.com', 'example.com/', 'user@example.com', 'example.com:x', ''])(
  'rejects the registry host %j',
  (host) => {
    expect(RegistryHost.safeParse(host).success).toBe(false);
  },
);

test('a repository prefix consists of complete path components', () => {
  expect(['team', 'team/app-1', 'a__b/c.d'].map((text) => RepositoryPrefix.safeParse(text).success)).toEqual([
    true,
    true,
    true,
  ]);
  expect(
    ['/team', 'team/', 'team:1', 'Team', ''].some((text) => RepositoryPrefix.safeParse(text).success),
  ).toBe(false);
});
