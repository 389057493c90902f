import { SwarmError } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type Node } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';
import type { RetainedLogsFilter, RetainedLogsPage } from '@skep/wire';
import { expect, test } from 'vitest';

import { RetainedLogIndex } from '../dispatcher/nodes/retained-log-index.ts';
import type { HostClient } from './host-client.ts';
import { findRetainedLogs, openRetainedLogs, searchRetainedLogs } from './retained-logs.ts';

const WEB = { serviceId: 'web-id', service: 'web', stack: 'shop' };
const NOTHING = { tasks: [], services: [], stacks: [] };

/** 500 nodes, of which n1, n2 and n3 retain one task of `web` each. n3 is down, and n4 never responds. */
function cluster() {
  const retainedLogs = new RetainedLogIndex();
  const description = { engine: { labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } } };
  const nodes = Array.from({ length: 500 }, (_, index) => {
    const id = `n${String(index + 1)}`;
    retainedLogs.record(id, { t: 'retainedLogs', services: index < 3 ? [WEB] : [] });
    return { id, description, status: { state: id === 'n3' ? 'down' : 'ready' } } as unknown as Node;
  });
  const queried: string[] = [];
  const request = (nodeId: string): Promise<RetainedLogsPage> => {
    queried.push(nodeId);
    const endedAtMs = Number(nodeId.slice(1));
    const task = { ...WEB, taskId: `task-${nodeId}`, slot: 1, version: 1, startedAtMs: 0, endedAtMs };
    const tasks = endedAtMs < 3 ? [{ ...task, exitCode: 0, sizeBytes: 1 }] : [];
    return nodeId === 'n4' ? new Promise(() => undefined) : Promise.resolve({ tasks, total: tasks.length });
  };
  const tx = { list: () => nodes } as unknown as ReadTx;
  const find = (filter: RetainedLogsFilter) =>
    findRetainedLogs(
      {
        openStream: (query) =>
          query.kind === 'findRetainedLogs'
            ? Promise.resolve(
                searchRetainedLogs(
                  { retainedLogs, view: (read) => read(tx) },
                  { request } as Pick<HostClient, 'request'>,
                  query,
                ),
              )
            : Promise.reject(new Error(query.kind)),
      },
      { filter, nodeIds: [] },
    );
  return { find, queried, retainedLogs };
}

test.each([{ services: ['web'] }, { services: ['web-id'] }, { stacks: ['shop'] }])(
  'a search for %j queries only the nodes with such logs, and names those that are down',
  async (select) => {
    const { find, queried } = cluster();
    expect(await find({ select: { ...NOTHING, ...select }, limit: 1 })).toMatchObject({
      tasks: [{ taskId: 'task-n2', nodeId: 'n2' }],
      total: 2,
      missing: [{ nodeId: 'n3', code: 'down', isIndexed: true }],
    });
    expect(queried).toEqual(['n1', 'n2']);
  },
);

test('a search for a full task ID does not wait for a node that hangs', async () => {
  const { tasks } = await cluster().find({ select: { ...NOTHING, tasks: ['task-n2'] }, limit: 1 });
  expect(tasks).toMatchObject([{ taskId: 'task-n2' }]);
});

test('a node that has left is not named as a holder of logs', async () => {
  const { find, retainedLogs } = cluster();
  retainedLogs.left('n3');
  for (const select of [{ services: ['web'] }, { tasks: ['task-n2'] }]) {
    expect((await find({ select: { ...NOTHING, ...select }, limit: 1 })).missing).toEqual([]);
  }
});

test('a stream whose only node is down delivers the notice before it ends', () => {
  const openOnNode = (): never => {
    throw new SwarmError('unavailable', 'not connected');
  };
  const options = { kind: 'logs', follow: false, tail: -1, stdout: true, stderr: true } as const;
  const stream = openRetainedLogs({ openOnNode }, { ...options, retained: [{ taskId: 't', nodeId: 'n' }] });
  const events: string[] = [];
  stream.onClose(() => events.push('end'));
  stream.onItem(({ type }) => events.push(type));
  expect(events).toEqual(['notice', 'end']);
});

test('a removed one-off task does not make its node a holder of logs', () => {
  const { retainedLogs } = cluster();
  const task = { nodeId: 'n9', serviceName: 'web', spec: { container: {} }, status: { container: {} } };
  const mayHaveAfter = (old: object) => {
    retainedLogs.applied({ kind: 'task', id: 't1', old } as StoreEvent);
    return retainedLogs.mayHave('n9', { ...NOTHING, services: ['web'] });
  };
  expect(mayHaveAfter({ ...task, serviceId: 't1', oneOff: { serviceId: 'web-id' } })).toBe(false);
  expect(mayHaveAfter({ ...task, serviceId: 'web-id' })).toBe(true);
});
