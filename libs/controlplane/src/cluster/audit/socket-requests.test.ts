import type { SocketRequest } from '@skep/wire';
import { expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { recordSocketRequests } from './socket-requests.ts';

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
