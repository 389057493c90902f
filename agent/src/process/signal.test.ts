import { expect, test } from 'vitest';

import { spawn, waitForExit } from '@skep/io/process';
import { present } from '@skep/kernel';

import { signalProcess } from './signal.ts';

test('signals a process, and ignores only that it has exited', async () => {
  const child = spawn('sleep', ['10']);
  const pid = present(child.pid, 'the PID');
  expect(() => signalProcess(pid, 9999)).toThrow('EINVAL');
  signalProcess(pid, 'SIGTERM');
  await waitForExit(child);
  expect(child.signalCode).toBe('SIGTERM');
  expect(() => signalProcess(pid, 0)).not.toThrow();
});
