import { expect, test } from 'vitest';

import type { ReadTx } from '@skep/store';

import type { RaftMemberStatus, RaftStatus } from '../../consensus/driver/raft-handle.ts';
import { managersOf } from './manager-list.ts';

const member = (raftId: number, more: Partial<RaftMemberStatus> = {}): RaftMemberStatus => ({
  raftId,
  nodeId: `n${String(raftId)}`,
  addr: `10.0.0.${String(raftId)}:2377`,
  role: 'voter',
  isLeader: false,
  ...more,
});

test('lists managers with their addresses and, on the leader, their match index', () => {
  const tx = {
    get: (_: string, id: string) => ({ manager: { apiUrl: `https://${id}:8377` } }),
  } as unknown as ReadTx;
  const raft = {
    members: [member(1, { match: 90 }), member(2, { role: 'learner' })],
  } as unknown as RaftStatus;
  expect(managersOf(tx, raft, { nodeId: 'n1', apiUrl: 'https://self:8377' })).toEqual([
    { raftId: 1, nodeId: 'n1', addr: '10.0.0.1:2377', apiUrl: 'https://self:8377', matchIndex: 90 },
    { raftId: 2, nodeId: 'n2', addr: '10.0.0.2:2377', apiUrl: 'https://n2:8377', isLearner: true },
  ]);
});
