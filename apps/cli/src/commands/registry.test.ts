import { expect, test } from 'vitest';

import { parseRegistryScope } from './registry.ts';

test.each([
  ['registry.example.com', 'registry.example.com', undefined],
  ['https://Registry.example.com:5000/', 'registry.example.com:5000', undefined],
  ['registry.example.com/team/app', 'registry.example.com', 'team/app'],
  ['https://index.docker.io/v1/', 'docker.io', undefined],
  ['registry.example.com/v1', 'registry.example.com', 'v1'],
])('%s is the registry %s', (text, registry, repositories) => {
  expect(parseRegistryScope(text)).toEqual({ registry, repositories });
});
