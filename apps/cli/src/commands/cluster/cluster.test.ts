import { expect, test } from 'vitest';

import { fakeManager } from '../../testing/fake-manager.ts';

test('init prints the setup link with the address that the console listens on', async () => {
  const url = 'https://192.168.1.5:9443/setup#token=once';
  const { swarm } = await fakeManager({
    'POST /local/v1/init': { nodeId: 'n1' },
    'GET /local/v1/info': { nodeAddr: '10.0.0.1' },
    'GET /cluster/join-tokens': { worker: 'W', manager: 'M' },
    'POST /bootstrap/setup-token': { token: 'once', url, expiresAtMs: 1 },
  });
  const { exitCode, stdout, stderr } = await swarm('init --advertise-addr 10.0.0.1');
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).toContain(`Console: ${url} `);
});
