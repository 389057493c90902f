import { expect, test } from 'vitest';

import { fakeManager } from '../testing/fake-manager.ts';

test('setup-link prints a new link', async () => {
  const url = 'https://10.0.0.1:8377/setup#token=once';
  const { swarm } = await fakeManager({
    'POST /bootstrap/setup-token': { token: 'once', url, expiresAtMs: 1 },
  });
  expect(await swarm('setup-link')).toEqual({ exitCode: 0, stdout: `${url}\n`, stderr: '' });
});
