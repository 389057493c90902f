import { expect, test } from 'vitest';

import { must, run } from './command.ts';

test('the error of a command that timed out names the timeout', async () => {
  await expect(must(['sleep', '60'], { timeoutMs: 50 })).rejects.toThrow('sleep timed out after 50 ms');
});

test('the error of a failed command has both of its streams', async () => {
  await expect(must(['sh', '-c', 'echo out; echo err >&2; exit 3'])).rejects.toThrow('failed (3): err\nout');
});

test('a command that another signal ended did not time out', async () => {
  const result = await run(['sh', '-c', 'kill -KILL $$'], { timeoutMs: 60_000 });
  expect(result).toEqual({ exitCode: 128, stdout: '', stderr: '' });
});
