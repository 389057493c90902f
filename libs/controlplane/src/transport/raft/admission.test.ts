import { expect, test } from 'vitest';

import { CLOSE_POLICY } from '../channel.ts';
import { CLOSE_REMOVED, admit, epochToAdopt, type LocalMember, type PeerHello } from './admission.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

const peer: PeerHello = {
  version: String(RAFT_WIRE_VERSION),
  nodeId: 'n2',
  from: 2,
  to: 1,
  epochMs: 0,
};
const local: LocalMember = {
  raftId: 1,
  isClosed: false,
  members: [
    { raftId: 1, nodeId: 'n1', addr: 'a' },
    { raftId: 2, nodeId: 'n2', addr: 'b' },
  ],
  removed: [9],
  epochMs: 0,
};

test.each<[string, Partial<PeerHello>, Partial<LocalMember>, number | 'welcome']>([
  ['a member', {}, {}, 'welcome'],
  ['a member that joined while this one was offline', { from: 3, nodeId: 'n3' }, {}, 'welcome'],
  ['a removed member', { from: 9 }, {}, CLOSE_REMOVED],
  ['an unknown member of an older epoch', { from: 3 }, { epochMs: 5 }, CLOSE_REMOVED],
  [
    'an unknown member of an older epoch that addresses another ID',
    { from: 3, to: 7 },
    { epochMs: 5 },
    CLOSE_REMOVED,
  ],
  ['a known member with an older epoch', {}, { epochMs: 5 }, 'welcome'],
  ['a new member without an epoch', { from: 3, epochMs: undefined }, { epochMs: 5 }, 'welcome'],
  ['a member with a newer epoch', { epochMs: 5 }, {}, 'welcome'],
  [
    'the first peer of a new member, with an epoch',
    { epochMs: 5 },
    { epochMs: undefined, members: [] },
    'welcome',
  ],
  ['the first peer of a new member, with epoch 0', {}, { epochMs: undefined, members: [] }, 'welcome'],
  ['a peer that addresses another member', { to: 7 }, {}, CLOSE_POLICY],
  ['a peer with the certificate of another node', { nodeId: 'n3' }, {}, CLOSE_POLICY],
  ['a peer with another protocol version', { version: '0' }, {}, CLOSE_POLICY],
  ['any peer during shutdown', {}, { isClosed: true }, CLOSE_POLICY],
])('%s', (_who, changes, changed, expected) => {
  const admission = admit({ ...peer, ...changes }, { ...local, ...changed });
  expect(admission.isAccepted ? 'welcome' : admission.code).toBe(expected);
});

test.each([
  [5, 0, 5],
  [5, undefined, 5],
  [0, undefined, 0],
  [5, 5, undefined],
  [0, 5, undefined],
  [undefined, 0, undefined],
  [undefined, undefined, undefined],
])('from a sender in epoch %s, a member in epoch %s adopts %s', (senderMs, localMs, expected) => {
  expect(epochToAdopt(senderMs, localMs)).toBe(expected);
});
