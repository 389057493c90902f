import { expect, test } from 'vitest';

import { principalName } from './principal-name.ts';

test('users and the root user of a host appear by name, and other actors keep their prefix', () => {
  const actors = ['user:ada', 'local:root@h1', 'root@h1', 'token:ci'];
  expect(actors.map(principalName)).toEqual(['ada', 'root@h1', 'root@h1', 'token:ci']);
});
