import { expect, test } from 'vitest';

import { parseScope, formatScope } from './registry-scope.ts';

test.each([
  ['registry.example.com', 'registry.example.com', undefined],
  [' https://registry.example.com:5000/ ', 'registry.example.com:5000', undefined],
  ['registry.example.com/team/app', 'registry.example.com', 'team/app'],
  ['https://index.docker.io/v1/', 'index.docker.io', undefined],
  ['registry.example.com/v1', 'registry.example.com', 'v1'],
])('parses %s as the registry %s', (text, registry, repositories) => {
  const scope = parseScope(text);
  expect([scope.registry, scope.repositories]).toEqual([registry, repositories]);
  expect(parseScope(formatScope(scope))).toEqual(scope);
});
