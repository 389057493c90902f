import type { SocketRequest } from '@skep/wire';
import { expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { recordSocketRequests } from './socket-requests.ts';

test('a request for the container of a task belongs to its project, by name and by ID', () => {
  const state = new MemoryState();
  const containerId = 'c0ffee'.padEnd(64, '0');
  state.run((tx) => {
    tx.create('project', { id: 'staging', name: 'staging' });
    tx.create('task', {
      ...{
        id: 't1',
        serviceId: 's1',
        serviceName: 'staging--web',
        specVersion: 1,
        slot: 1,
        nodeId: 'n1',
        networks: [],
      },
      spec: { container: { image: 'web' } },
      desiredState: 'running',
      status: { state: 'running', atMs: 1, message: '', container: { containerId } },
    });
  });
  const requests: SocketRequest[] = [
    ...['staging--web.1.t1', '/staging--web.1.t1', 'c0ffee', containerId, 'db'].map(
      (container) => ({ id: container, atMs: 0, action: 'container.exec', container, detail: '' }) as const,
    ),
    { id: 'r', atMs: 0, action: 'docker.request', detail: 'DELETE /volumes/staging--data' },
  ];
  state.run((tx) => recordSocketRequests(tx, { nodeId: 'n1', requests }, () => []));
  const projects = state.store
    .historyAfter(0)
    .flatMap(({ record }) => (record.type === 'audit' ? [record.project] : []));
  expect(projects).toEqual(['staging', 'staging', 'staging', 'staging', undefined, '*']);
});

test('records a repeated batch once, with the login user, the delay and the dropped requests', () => {
  const state = new MemoryState();
  const peer = { uid: 0, user: 'root', loginUid: 1000, loginUser: 'ada' };
  const requests: SocketRequest[] = [
    {
      id: 'r1',
      atMs: 0,
      action: 'container.exec',
      peer,
      container: 'db',
      detail: 'program sh',
      droppedAfter: 7,
    },
  ];
  for (let attempts = 0; attempts < 2; attempts += 1) {
    state.run((tx) =>
      recordSocketRequests(tx, { nodeId: 'n1', requests }, (index) => state.store.historyAfter(index)),
    );
  }
  expect(state.store.historyAfter(0).map(({ record }) => record)).toMatchObject([
    {
      atMs: state.nowMs,
      user: { name: 'ada' },
      credential: { type: 'unix', id: '0', name: 'root' },
      detail: 'program sh (at 1970-01-01T00:00:00.000Z)',
    },
    { action: 'audit.drop', detail: expect.stringMatching(/: 7$/) },
  ]);
});
