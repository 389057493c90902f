import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { retryWhileNoLeader } from './retry.ts';

test('retries while there is no leader, until the timeout', async () => {
  let attempts = 0;
  const request = (): Promise<string> => {
    attempts += 1;
    return attempts === 1
      ? Promise.reject(new SwarmError('unavailable', 'no leader'))
      : Promise.resolve('yes');
  };
  await expect(retryWhileNoLeader(request)).resolves.toBe('yes');
  attempts = 0;
  await expect(retryWhileNoLeader(request, -1)).rejects.toThrow('no leader');
});

test('does not retry other errors', async () => {
  let attempts = 0;
  const deny = (): Promise<never> => {
    attempts += 1;
    return Promise.reject(new SwarmError('permission_denied', 'no'));
  };
  await expect(retryWhileNoLeader(deny)).rejects.toThrow('no');
  expect(attempts).toBe(1);
});
