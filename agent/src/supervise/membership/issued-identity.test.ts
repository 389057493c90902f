import { expect, test, vi } from 'vitest';

import type { ManagerProcess } from '../manager/manager-process.ts';
import { waitForIssuedIdentity } from './issued-identity.ts';

test('waits five minutes for a manager that is still starting, and then reports its last log line', async () => {
  let minutes = 0;
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => minutes * 60_001);
  const manager = {
    assertStarts: async () => (minutes += 1),
    lastLogLine: async () => 'loading',
  } as unknown as ManagerProcess;
  await expect(waitForIssuedIdentity('/nonexistent', manager)).rejects.toThrow(/timed out.*: loading/);
  expect(minutes).toBe(5);
});
