import { expect, test } from 'vitest';

import { must, run } from './command.ts';

test('the error of a command that timed out names the timeout', async () => {
  await expect(must(['sleep', '60'], { timeoutMs: 50 })).rejects.toThrow('sleep timed out after 50 ms');
});

test('a command that another signal ended did not time out', async () => {
  const result = await run(['sh', '-c', 'kill -KILL $$'], { timeoutMs: 60_000 });
  expect(result).toEqual({ exitCode: 128, stdout: '', stderr: '' });
});
