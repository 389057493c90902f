import { SwarmError } from '@skep/kernel';
import { expect, test } from 'vitest';

import type { StreamChannel } from '../../../cluster/broker/stream-api.ts';
import { runCheck } from './run-check.ts';

function check(end: number | SwarmError, output = 'no\n\u001B[31mrows\n'): Promise<string | undefined> {
  const channel: Pick<StreamChannel, 'onItem' | 'onClose' | 'send'> = {
    onItem: (callback) => {
      callback({ type: 'output', channel: 'stderr', data: Buffer.from(output) });
      if (typeof end === 'number') {
        callback({ type: 'exit', exitCode: end });
      }
    },
    onClose: (callback) => callback(typeof end === 'number' ? undefined : end),
    send: () => true,
  };
  return runCheck(channel as StreamChannel, new AbortController().signal);
}

test('a failed check has its exit code and the tail of its output', async () => {
  expect(await check(0)).toBeUndefined();
  expect(await check(3)).toBe('exit code 3: no rows');
  expect(await check(1, `${'x'.repeat(5000)}end`)).toMatch(/^exit code 1: x{597}end$/);
});

test.each([127, 137, new SwarmError('deadline_exceeded', 'timeout')])(
  '%s is no verdict on the data',
  async (end) => {
    await expect(check(end)).rejects.toThrow(': no rows');
  },
);
