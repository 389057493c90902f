import { expect, test } from 'vitest';

import { CLOSE_REMOVED, admit, type LocalMember, type PeerHello } from './admission.ts';
import { CLOSE_POLICY } from '../channel.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

const peer: PeerHello = {
  version: String(RAFT_WIRE_VERSION),
  nodeId: 'n2',
  from: 2,
  to: 1,
  begunMs: 0,
};
const local: LocalMember = {
  raftId: 1,
  isClosed: false,
  members: [
    { raftId: 1, nodeId: 'n1', addr: 'a' },
    { raftId: 2, nodeId: 'n2', addr: 'b' },
  ],
  removed: [9],
  begunMs: 0,
};

test.each<[string, Partial<PeerHello>, Partial<LocalMember>, number | 'welcome' | 'newer']>([
  ['a member', {}, {}, 'welcome'],
  ['one that joined while this one was away', { from: 3, nodeId: 'n3' }, {}, 'welcome'],
  ['one that was removed', { from: 9 }, {}, CLOSE_REMOVED],
  ['one that only the group of before knows', { from: 3 }, { begunMs: 5 }, CLOSE_REMOVED],
  ['the same, for whoever was here before', { from: 3, to: 7 }, { begunMs: 5 }, CLOSE_REMOVED],
  ['a member that has not heard of the new beginning', {}, { begunMs: 5 }, 'welcome'],
  ['one that has just joined', { from: 3, begunMs: undefined }, { begunMs: 5 }, 'welcome'],
  ['one of a group that was begun anew with this member', { begunMs: 5 }, {}, 'newer'],
  ['the first that speaks to a new member', { begunMs: 5 }, { begunMs: undefined, members: [] }, 'newer'],
  ['the first that speaks to one of a group of old', {}, { begunMs: undefined, members: [] }, 'newer'],
  ['one that looks for somebody else', { to: 7 }, {}, CLOSE_POLICY],
  ['one with the certificate of another', { nodeId: 'n3' }, {}, CLOSE_POLICY],
  ['one of another version', { version: '0' }, {}, CLOSE_POLICY],
  ['anybody while this one stops', {}, { isClosed: true }, CLOSE_POLICY],
])('%s', (_who, changes, changed, expected) => {
  const admission = admit({ ...peer, ...changes }, { ...local, ...changed });
  const outcome = admission.isWelcome
    ? admission.begunMs === undefined
      ? 'welcome'
      : 'newer'
    : admission.code;
  expect(outcome).toBe(expected);
});
