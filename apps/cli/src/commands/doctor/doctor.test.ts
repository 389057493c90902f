import { expect, onTestFinished, test, vi } from 'vitest';

import type { Connection } from '../../connection/connection.ts';
import { evaluateBackups, runDoctor } from './doctor.ts';

const DAY = 86_400_000;
const meta = { id: 'b', version: 1, createdAtMs: 0, updatedAtMs: 0, destination: '/mnt/b', nodeId: 'n' };
const good = { ...meta, name: 'good', endedAtMs: 9 * DAY, rev: 5 };
const failed = { ...meta, name: 'failed', endedAtMs: 10 * DAY, error: 'no room', failures: 2 };

test.each([
  ['a new cluster without backups', { isScheduled: false, items: [], createdAtMs: 8 * DAY }, [true]],
  ['an old cluster without backups', { isScheduled: false, items: [], createdAtMs: 0 }, [false]],
  ['a cluster whose first backup is missing', { isScheduled: true, items: [], createdAtMs: 0 }, [false]],
  ['a cluster with a good backup', { isScheduled: true, items: [good], createdAtMs: 0 }, [true]],
  [
    'a last backup that lacks a volume',
    {
      isScheduled: true,
      items: [{ ...good, volumes: [{ node: 'h2', name: 'data', error: 'h2 is down' }] }],
      createdAtMs: 0,
    },
    [false, true],
  ],
  [
    'a last backup that lacks the history',
    { isScheduled: true, items: [{ ...good, history: { records: 0, error: 'it is down' } }], createdAtMs: 0 },
    [false, true],
  ],
  [
    'a failure after a good backup',
    { isScheduled: true, items: [failed, good], createdAtMs: 0 },
    [false, true],
  ],
  ['old backups without a schedule', { isScheduled: false, items: [good], createdAtMs: 0 }, [false]],
])('%s', (_name, state, expected) => {
  const findings = evaluateBackups(state, 10 * DAY);
  expect(findings.map(({ isOk }) => isOk)).toEqual(expected);
  expect(findings.every(({ text }) => text.startsWith('backups: '))).toBe(true);
});

test('reads the cluster and the Raft status once for all checks', async () => {
  const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => {
    output.mockRestore();
    process.exitCode = undefined;
  });
  const call = vi.fn((_operation: string) => Promise.resolve({ hasQuorum: true, items: [] }));
  await runDoctor({ target: { kind: 'url' }, client: { call } } as unknown as Connection);
  const operations = call.mock.calls.map(([operation]) => operation);
  expect(operations.filter((name) => ['getRaft', 'getCluster'].includes(name))).toEqual([
    'getRaft',
    'getCluster',
  ]);
});
