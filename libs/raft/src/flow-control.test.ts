import { describe, expect, test } from 'vitest';

import { RAFT_CONFIG_DEFAULTS, validateConfig, type RaftConfig } from './config.ts';
import { Inflights } from './inflights.ts';
import { initialMembership } from './membership.ts';
import { RaftNode } from './raft-node.ts';

const config: RaftConfig = { ...RAFT_CONFIG_DEFAULTS, raftId: 1, random: { nextInt: () => 0 } };

/** Returns the leader of a three-node cluster. Node 2 has acknowledged its first entry; node 3 never responds. */
function leader(overrides: Partial<RaftConfig>): RaftNode {
  const members = [1, 2, 3].map((raftId) => ({ raftId, nodeId: `n${String(raftId)}`, addr: '' }));
  const node = new RaftNode(
    { ...config, usePreVote: false, ...overrides },
    {
      hardState: { term: 0, vote: 0, commit: 0 },
      snapshot: { logIndex: 0, term: 0, membership: initialMembership(members) },
      entries: [],
    },
  );
  node.campaign();
  settle(node);
  node.step({ type: 'voteReply', from: 2, to: 1, term: 1, isRejected: false, commit: 0, commitTerm: 0 });
  settle(node);
  node.step({
    type: 'appendReply',
    from: 2,
    to: 1,
    term: 1,
    logIndex: 1,
    isRejected: false,
    hintIndex: 0,
    hintTerm: 0,
  });
  settle(node);
  return node;
}

function settle(node: RaftNode): readonly string[] {
  const sent: string[] = [];
  while (node.hasReady()) {
    const ready = node.ready();
    for (const message of [...ready.messages, ...ready.messagesAfterWrite]) {
      sent.push(
        message.type === 'append'
          ? `${String(message.to)}:${message.entries.map((entry) => entry.logIndex).join(',')}`
          : message.type,
      );
    }
    node.advance();
  }
  return sent;
}

const item = new Uint8Array(100);

describe('in-flight limits', () => {
  test('by count: pauses until an acknowledgement frees a slot', () => {
    const node = leader({ inflightMessagesMax: 2, messageBytesMax: 100 });
    node.proposeBatch([item, item, item, item]);
    expect(settle(node).filter((line) => line.startsWith('2:'))).toEqual(['2:2', '2:3']);
    node.step({
      type: 'appendReply',
      from: 2,
      to: 1,
      term: 1,
      logIndex: 2,
      isRejected: false,
      hintIndex: 0,
      hintTerm: 0,
    });
    expect(settle(node)).toContain('2:4');
  });

  test('by bytes: allows the message that crosses the limit, then pauses', () => {
    const inflights = new Inflights(100, 250);
    inflights.add(1, 200);
    expect(inflights.isFull).toBe(false);
    inflights.add(2, 200);
    expect(inflights.isFull).toBe(true);
    expect(() => {
      inflights.add(3, 1);
    }).toThrow('past the in-flight limit');
    inflights.release(1);
    expect([inflights.count, inflights.isFull]).toEqual([1, false]);
  });

  test('does not stream entries to an unresponsive follower', () => {
    const node = leader({ messageBytesMax: 100 });
    node.proposeBatch([item, item, item]);
    expect(settle(node).filter((line) => line.startsWith('3:'))).toEqual([]);
  });
});

test('rejects proposals over the uncommitted limit until earlier ones commit', () => {
  const node = leader({ uncommittedBytesMax: 300 });
  expect(node.propose(item).ok).toBe(true);
  expect(node.propose(item).ok).toBe(true);
  const rejected = node.propose(item);
  expect(rejected.ok ? '' : rejected.error.code).toBe('resource_exhausted');
  settle(node);
  node.step({
    type: 'appendReply',
    from: 2,
    to: 1,
    term: 1,
    logIndex: 3,
    isRejected: false,
    hintIndex: 0,
    hintTerm: 0,
  });
  settle(node);
  expect(node.propose(item).ok).toBe(true);
});

test('accepts an oversized proposal if nothing else is uncommitted', () => {
  const node = leader({ uncommittedBytesMax: 10 });
  expect(node.propose(item).ok).toBe(true);
});

test('rejects reads over the pending limit', () => {
  const node = leader({ pendingReadsMax: 1 });
  expect(node.readIndex(1).ok).toBe(true);
  const rejected = node.readIndex(2);
  expect(rejected.ok ? '' : rejected.error.code).toBe('resource_exhausted');
});

test.each<[Partial<RaftConfig>, string]>([
  [{ raftId: 0 }, 'raftId must be a positive integer'],
  [{ electionTicks: 1, heartbeatTicks: 1 }, 'electionTicks must be greater than heartbeatTicks'],
  [{ readMode: 'lease', useCheckQuorum: false }, 'readMode lease requires useCheckQuorum'],
])('rejects the invalid configuration %j and names the field', (invalid, message) => {
  expect(() => {
    validateConfig({ ...config, ...invalid });
  }).toThrow(message);
});

describe('commit index updates', () => {
  const appendReply = (logIndex: number) =>
    ({
      from: 2,
      to: 1,
      term: 1,
      logIndex,
      hintIndex: 0,
      hintTerm: 0,
      type: 'appendReply',
      isRejected: false,
    }) as const;

  test('are sent immediately by default', () => {
    const node = leader({});
    node.propose(item);
    settle(node);
    node.step(appendReply(2));
    expect(settle(node)).toEqual(['2:']);
  });

  test('are piggybacked on the next append if configured, unless the host requests a broadcast', () => {
    const node = leader({ piggybackCommit: true });
    node.propose(item);
    settle(node);
    node.step(appendReply(2));
    expect(settle(node)).toEqual([]);
    node.propose(item);
    expect(node.ready().messages).toMatchObject([{ to: 2, type: 'append', commit: 2 }]);
    node.advance();
    node.step(appendReply(3));
    expect(settle(node)).toEqual([]);
    node.broadcastCommit();
    expect(node.ready().messages).toMatchObject([{ to: 2, type: 'append', entries: [], commit: 3 }]);
    node.advance();
    node.broadcastCommit();
    expect(settle(node)).toEqual([]);
  });
});

test('an up-to-date follower returns from probe to replicate without new proposals', () => {
  const node = leader({});
  const stateOfSecond = () => node.status().followers.find(({ raftId }) => raftId === 2)?.state;
  node.reportUnreachable(2);
  expect(stateOfSecond()).toBe('probe');
  const envelope = { from: 2, to: 1, term: 1 } as const;
  node.step({ ...envelope, type: 'heartbeatReply', readRound: 0 });
  expect(settle(node)).toEqual(['2:']);
  node.step({ ...envelope, type: 'appendReply', logIndex: 1, isRejected: false, hintIndex: 0, hintTerm: 0 });
  settle(node);
  expect(stateOfSecond()).toBe('replicate');
});
