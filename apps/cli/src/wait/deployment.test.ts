import { expect, onTestFinished, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import { SwarmError, type ErrorCode } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { waitForDeployments } from './deployment.ts';
import { waitForConvergence } from './flags.ts';

const RUNNING = { state: 'inProgress' };
const ROLLED_BACK = { state: 'rolledBack', failure: { message: 'web: exit 1' } };

test.each<[string, ErrorCode | undefined, object[], string | undefined]>([
  ['fails after its tasks have converged', undefined, [RUNNING, ROLLED_BACK], 'failed_precondition'],
  ['was live before a later one', undefined, [{ state: 'superseded', liveAtMs: 1 }], undefined],
  ['never was live', undefined, [{ state: 'superseded' }], 'version_conflict'],
  ['is rolled back with its stack', 'version_conflict', [ROLLED_BACK], 'failed_precondition'],
  ['is live despite a broken service', 'failed_precondition', [{ state: 'live', liveAtMs: 1 }], undefined],
  ['outlasts the timeout', 'deadline_exceeded', [RUNNING], 'deadline_exceeded'],
])(
  'the record decides the exit code of a deployment that %s',
  async (_title, observed, records, expected) => {
    const client = { call: () => Promise.resolve({ id: 'd', ...records.shift() }) } as unknown as Client;
    const progress =
      observed === undefined ? Promise.resolve() : Promise.reject(new SwarmError(observed, 'service db'));
    const wait = waitForDeployments({ client }, ['d'], progress, { isQuiet: true, limitMs: undefined });
    expect(await wait.catch((error: unknown) => (error as SwarmError).code)).toBe(expected);
  },
);

test('the wait ends when an update needs a promotion, although its deployment is in progress', async () => {
  const service = {
    id: 'w',
    specVersion: 2,
    spec: { name: 'web', mode: { type: 'replicated', replicas: 1 }, task: { container: { image: 'app' } } },
  } as const;
  const responses: Record<string, object> = {
    getService: {
      ...service,
      tasks: { running: 2, desired: 1 },
      updateStatus: { state: 'updating' },
      stagedUpdate: { specVersion: 2, weight: 0, waitsFor: 'promotion' },
    },
    getDeployment: { id: 'd', ...RUNNING },
  };
  const call = (name: string): Promise<object> => Promise.resolve(responses[name] ?? { items: [] });
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  const connection = { client: { call } } as unknown as Connection;
  await waitForConvergence(connection, [{ ...service, deploymentId: 'd' }], { quiet: true });
  expect(stderr.mock.calls.join('')).toContain('run "swarm service promote web"');
});

test('a failed deployment ends the wait for a job that hangs', async () => {
  const mode = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
  const job = {
    id: 'j',
    specVersion: 1,
    spec: { name: 'migrate', mode, task: { container: { image: 'app' } } },
  };
  const responses: Record<string, object> = {
    getService: { ...job, tasks: { running: 1, desired: 1, completed: 0 } },
    getDeployment: { id: 'd', state: 'failed', failure: { message: 'web: no progress for 12s' } },
  };
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const call = (name: string): Promise<object> => {
    vi.advanceTimersByTime(1000);
    return Promise.resolve(responses[name] ?? { items: [] });
  };
  await expect(
    waitForConvergence({ client: { call } } as unknown as Connection, [{ ...job, deploymentId: 'd' }], {
      quiet: true,
    }),
  ).rejects.toThrow(/migrate: not finished.*\ndeployment d: failed: web: no progress/);
});
