import { expect, test } from 'vitest';

import { CLOSE_POLICY } from '../channel.ts';
import {
  CLOSE_CLONED,
  CLOSE_REMOVED,
  admit,
  epochToAdopt,
  isClone,
  type LocalMember,
  type PeerHello,
} from './admission.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

const peer: PeerHello = {
  version: String(RAFT_WIRE_VERSION),
  nodeId: 'n2',
  remoteAddress: 'b',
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
  clones: new Map([['n2', { addr: 'b', rejected: ['c'] }]]),
  epochMs: 0,
};

test.each<[string, Partial<PeerHello>, Partial<LocalMember>, number | 'welcome']>([
  ['a member', {}, {}, 'welcome'],
  ['a member that joined while this one was offline', { from: 3, nodeId: 'n3' }, {}, 'welcome'],
  ['a known clone', { remoteAddress: 'c' }, {}, CLOSE_CLONED],
  ['a known clone of a removed member', { remoteAddress: 'c', from: 9 }, {}, CLOSE_REMOVED],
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

test.each([
  ['the original is the member', '10.0.0.1:2377', ['10.0.0.2', '10.0.0.3']],
  ['the member has another address', 'manager-2:2377', ['10.0.0.2', '10.0.0.3']],
  ['the node is no member', undefined, ['10.0.0.2', '10.0.0.3']],
  ['a rejected host has the log, as after "node accept"', '10.0.0.2:2377', ['10.0.0.1', '10.0.0.3']],
])('if %s (%s), the clones are %j', (_title, addr, expected) => {
  const members = addr === undefined ? [] : [{ raftId: 2, nodeId: 'n2', addr }];
  const clones = new Map([['n2', { addr: '10.0.0.1', rejected: ['::ffff:10.0.0.2', '10.0.0.3'] }]]);
  const hosts = ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4'];
  const of = (nodeId: string, prefix = '') =>
    hosts.filter((host) => isClone({ nodeId, remoteAddress: prefix + host }, { members, clones }));
  expect([of('n2'), of('n2', '::ffff:'), of('n3')]).toEqual([expected, expected, []]);
});
