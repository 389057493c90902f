import { afterEach, expect, test, vi } from 'vitest';

import type { ServiceView } from '@skep/contract';

import type { Connection } from '../connection/connection.ts';
import { converge } from './converge.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

const why = {
  code: 'service.unplaced',
  headline: 'No node satisfies the constraint.',
  next: 'Change the constraints.',
  command: 'swarm service update --constraint-rm gpu web',
};

test.each([
  ['times out', undefined],
  ['fails', { state: 'paused', startedAtMs: 0, message: '' }],
] as const)('a wait that %s prints the remedy of the finding', async (_title, updateStatus) => {
  const view: ServiceView = {
    id: 's1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 1,
    spec: { name: 'web', task: { container: { image: 'x' } }, mode: { type: 'replicated', replicas: 1 } },
    tasks: { running: 0, desired: 1 },
    updateStatus,
    why,
  };
  const call = (operation: string) => Promise.resolve(operation === 'getService' ? view : { items: [] });
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  await expect(
    converge({ client: { call } } as unknown as Connection, [view], { isQuiet: true, limitMs: 0 }),
  ).rejects.toThrow('service web:');
  expect(stderr.mock.calls.join('')).toBe(`web: ${why.next}\n  ${why.command}\n`);
});
