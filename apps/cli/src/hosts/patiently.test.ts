import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { patiently } from './patiently.ts';

test('retries while there is no leader, until the timeout', async () => {
  let asked = 0;
  const answer = (): Promise<string> => {
    asked += 1;
    return asked === 1 ? Promise.reject(new SwarmError('unavailable', 'no leader')) : Promise.resolve('yes');
  };
  await expect(patiently(answer)).resolves.toBe('yes');
  asked = 0;
  await expect(patiently(answer, -1)).rejects.toThrow('no leader');
});

test('does not retry other errors', async () => {
  let asked = 0;
  const refuse = (): Promise<never> => {
    asked += 1;
    return Promise.reject(new SwarmError('permission_denied', 'no'));
  };
  await expect(patiently(refuse)).rejects.toThrow('no');
  expect(asked).toBe(1);
});
