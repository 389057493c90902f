import { expect, test } from 'vitest';

import type { RaftView } from '@skep/contract';

import { lagOf, logsOf, memberState, quorumStatusOf, type Member } from './manager-state.ts';

const member = (raftId: number, overrides: Partial<Member> = {}): Member => ({
  raftId,
  nodeId: `n${String(raftId)}`,
  name: `h${String(raftId)}`,
  addr: '10.0.0.1:2377',
  role: 'voter',
  isLeader: raftId === 1,
  reachability: 'reachable',
  ...overrides,
});

function raft(managers: number, lost = 0): RaftView {
  const members = Array.from({ length: managers }, (_, at) =>
    member(at + 1, at >= managers - lost ? { reachability: 'unreachable' } : {}),
  );
  return {
    nodeId: 'n1',
    leaderId: 'n1',
    isLeader: true,
    hasQuorum: true,
    term: 1,
    commitIndex: 1_000,
    appliedIndex: 1_000,
    disk: 'ok',
    members,
    summary: '',
    advice: [],
  };
}

test.each([
  [1, 0, 0, 0],
  [2, 0, 0, 0],
  [3, 0, 1, 0],
  [3, 1, 0, 0],
  [3, 2, 0, 1],
  [5, 1, 1, 0],
  [5, 4, 0, 2],
])(
  '%i managers with %i unreachable tolerate %i more failures and lack %i for quorum',
  (managers, lost, mayFail, missing) => {
    expect(quorumStatusOf(raft(managers, lost))).toMatchObject({ managers, lost, mayFail, missing });
  },
);

test('a learner does not count for quorum, and a lagging member is catching up', () => {
  const members = [...raft(3).members, member(4, { role: 'learner' })];
  expect(quorumStatusOf({ members })).toMatchObject({ managers: 3, mayFail: 1 });
  const state = (overrides: Partial<Member>) => memberState(member(2, overrides), raft(3)).label;
  expect(state({ matchIndex: 990 })).toBe('manager.reachable');
  expect(state({ matchIndex: 10 })).toBe('manager.catchingUp');
  expect(state({ matchIndex: 10, reachability: 'unreachable' })).toBe('manager.unreachable');
  expect(state({ reachability: 'unknown' })).toBe('manager.unknown');
  expect([lagOf(member(2), raft(3)), lagOf(member(2, { matchIndex: 1_001 }), raft(3))]).toEqual([
    undefined,
    0,
  ]);
});

test('collects log statistics by node and skips managers that report none', () => {
  const logs = logsOf([
    { nodeId: 'n1', log: { entries: 7, slowestWriteMs: 2 } },
    { nodeId: 'n2' },
    { nodeId: 'n3', log: { entries: 0 } },
  ]);
  expect([...logs]).toEqual([
    ['n1', { entries: 7, slowestWriteMs: 2 }],
    ['n3', { entries: 0 }],
  ]);
});

test('the leader has no lag', () => {
  expect(lagOf(member(1, { matchIndex: 989 }), raft(1))).toBe(0);
});
