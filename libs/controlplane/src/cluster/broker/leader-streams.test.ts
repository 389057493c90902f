import type { Task } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';
import type { StreamOpen } from '@skep/wire';
import { expect, test, vi } from 'vitest';

import { AgentStream } from '../dispatcher/session/session-streams.ts';
import { MiniCluster, aSpec } from '../loops/testing/mini-cluster.ts';
import { LeaderStreams } from './leader-streams.ts';

const LOGS = { kind: 'logs', follow: true, tail: -1, stdout: true, stderr: true } as const;

test('following service logs scans the task list once, and then handles only changed tasks', () => {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  const serviceOf = (name: string): string =>
    cluster.run((tx) => createService(tx, aSpec(name, 10), cluster)).id;
  const serviceId = serviceOf('web');
  cluster.until(() => cluster.running(serviceId).length === 10);

  const opened: StreamOpen[] = [];
  const tx = cluster.store.view();
  const { calls } = vi.spyOn(tx, 'tasksByService').mock;
  /** The number of scans over all tasks of a service. */
  let scans = 0;
  const streams = new LeaderStreams(
    {
      view: (fn) => {
        const before = calls.length;
        const value = fn(tx);
        scans += calls.slice(before).filter(([id]) => id === serviceId).length;
        return value;
      },
      openOnNode: (_nodeId, open) => {
        opened.push(open);
        return new AgentStream(
          opened.length,
          () => undefined,
          () => undefined,
        );
      },
      onApplied: (callback) => cluster.store.onApplied(callback),
      retainedLogs: { mayHave: () => false },
      onSession: () => () => undefined,
    },
    vi.fn(),
  );
  streams.open({ ...LOGS, serviceId });
  expect([opened.length, scans]).toEqual([10, 1]);

  const other = serviceOf('other');
  cluster.until(() => cluster.running(other).length === 10);
  const [task] = cluster.running(serviceId);
  cluster.run((tx) => tx.setTaskStatus(task?.id ?? '', { state: 'failed', atMs: 1, message: '' }));
  cluster.until(() => cluster.running(serviceId).length === 10);
  expect([opened.length, scans]).toEqual([11, 1]);
});

test('logs skip tasks that ended without a container', () => {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  const serviceId = cluster.run((tx) => createService(tx, aSpec('web', 1), cluster)).id;
  cluster.until(() => cluster.running(serviceId).length === 1);
  const tx = cluster.store.view();
  const tasks = tx.tasksByService(serviceId).flatMap(({ startedAtMs = 1, ...task }): Task[] => {
    const status = { atMs: 1, message: '' };
    return [
      { ...task, id: 'rejected', status: { ...status, state: 'rejected' } },
      { ...task, id: 'cancelled', status: { ...status, state: 'shutdown' } },
      { ...task, id: 'starting', status: { ...status, state: 'starting' } },
      { ...task, id: 'crashed', status: { ...status, state: 'failed', container: { containerId: 'c1' } } },
      { ...task, id: 'orphaned', startedAtMs, status: { ...status, state: 'orphaned' } },
    ];
  });
  vi.spyOn(tx, 'tasksByService').mockReturnValue(tasks);
  const opened: StreamOpen[] = [];
  const streams = new LeaderStreams(
    {
      view: (fn) => fn(tx),
      openOnNode: (_nodeId, open) => new AgentStream(opened.push(open), vi.fn(), vi.fn()),
      onApplied: () => () => undefined,
      retainedLogs: { mayHave: () => false },
      onSession: () => () => undefined,
    },
    vi.fn(),
  );
  streams.open({ ...LOGS, serviceId });
  expect(opened).toMatchObject([{ taskId: 'starting' }, { taskId: 'crashed' }, { taskId: 'orphaned' }]);
});
