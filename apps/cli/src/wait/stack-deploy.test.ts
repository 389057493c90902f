import { SwarmError } from '@skep/kernel';
import { expect, test, vi } from 'vitest';

import type { Connection } from '../connection/connection.ts';
import { waitForDeploy } from './stack-deploy.ts';

test('an election right after a deploy does not fail the wait', async () => {
  const call = vi
    .fn()
    .mockRejectedValueOnce(new SwarmError('unavailable', 'no leader'))
    .mockResolvedValue({ items: [] });
  const connection = { client: { call } } as unknown as Connection;
  await expect(
    waitForDeploy(connection, { stack: 'shop', flags: {} }, { services: [{ id: 'web', specVersion: 20 }] }),
  ).resolves.toBeUndefined();
});
