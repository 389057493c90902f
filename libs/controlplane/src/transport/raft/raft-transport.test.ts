import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

import { until } from '@skep/kernel/testing';
import { pino } from 'pino';
import { afterEach, describe, expect, test } from 'vitest';

import { EMPTY_MEMBERSHIP, type Member, type Message, type MessageOf } from '@skep/raft';

import { TestAuthority } from '../../testing/test-group.ts';
import { ManagerServer } from '../manager-server.ts';
import { RaftTransport } from './raft-transport.ts';
import { RAFT_FRAME_BYTES_MAX, linkClassOf, type LinkClass } from './raft-wire.ts';

const warnings: string[] = [];
const logger = pino({ level: 'warn' }, { write: (line) => warnings.push(line) });
const SNAPSHOT_BYTES = 16 * 1024 * 1024;

interface TestPeer {
  readonly member: Member;
  readonly server: ManagerServer;
  readonly transport: RaftTransport;
  readonly received: Message[];
  readonly unreachable: number[];
  readonly snapshotsSent: boolean[];
  readonly state: { epochMs: number | undefined; isRemoved: boolean };
}

let peers: TestPeer[] = [];
afterEach(async () => {
  for (const { transport, server } of peers) {
    transport.close();
    await server.close();
  }
  peers = [];
});

interface PeerOptions {
  /** False for a member that accepts connections and never reads from them. */
  readonly reads?: boolean;
  /** The class of the connections that the member closes. */
  readonly rejects?: LinkClass;
  readonly port?: number;
  /** Treats each announced address as the source of its connection, because all test members share one host. */
  readonly hasOwnHosts?: boolean;
  readonly epochMs?: number;
  /** Replaces the member's own address. */
  readonly announces?: string;
  /** Leaves the clones unknown. */
  readonly isReplaying?: boolean;
}

async function startPeer(
  authority: TestAuthority,
  raftId: number,
  {
    reads = true,
    rejects,
    port: requestedPort = 0,
    hasOwnHosts = false,
    epochMs,
    announces,
    isReplaying,
  }: PeerOptions = {},
): Promise<TestPeer> {
  const nodeId = `n${String(raftId)}`;
  const tls = await authority.issue(nodeId, 'manager');
  const { clusterId } = authority;
  const received: Message[] = [];
  const unreachable: number[] = [];
  const snapshotsSent: boolean[] = [];
  const state = { epochMs, isRemoved: false };
  const late: { transport?: RaftTransport } = {};
  const server = new ManagerServer({
    clusterId,
    tls,
    logger,
    pathOf: (path) =>
      path === '/raft'
        ? {
            roles: ['manager'],
            allowsAnonymous: false,
            acceptsExpired: () => false,
            frameBytesMax: RAFT_FRAME_BYTES_MAX,
            accept: (accepted) => {
              if (accepted.query['class'] === rejects) {
                accepted.socket.terminate();
              } else if (reads) {
                const remoteAddress = hasOwnHosts ? (accepted.query['addr'] ?? '') : accepted.remoteAddress;
                late.transport?.accept({ ...accepted, remoteAddress });
              } else {
                accepted.socket.pause();
              }
            },
          }
        : undefined,
  });
  const { port } = await server.listen('127.0.0.1', requestedPort);
  const member: Member = { raftId, nodeId, addr: announces ?? `127.0.0.1:${String(port)}` };
  late.transport = new RaftTransport({
    clusterId,
    self: () => member,
    tls,
    acceptsExpired: () => false,
    logger,
    onMessages: (messages) => {
      received.push(...messages);
    },
    onUnreachable: (id) => {
      unreachable.push(id);
    },
    onSnapshotSent: (_id, hasArrived) => {
      snapshotsSent.push(hasArrived);
    },
    onRemoved: () => {
      state.isRemoved = true;
    },
    epochMs: () => state.epochMs,
    onNewEpoch: (newer) => {
      state.epochMs = newer;
    },
    loadSnapshot: () => Promise.resolve(new Uint8Array(SNAPSHOT_BYTES)),
  });
  if (isReplaying !== true) {
    late.transport.setClones(new Map());
  }
  const peer = { member, server, transport: late.transport, received, unreachable, snapshotsSent, state };
  peers.push(peer);
  return peer;
}

async function startPair({ secondHears = true } = {}): Promise<readonly [TestPeer, TestPeer]> {
  const authority = await TestAuthority.create();
  const pair = [
    await startPeer(authority, 1),
    await startPeer(authority, 2, { reads: secondHears }),
  ] as const;
  for (const { transport } of pair) {
    transport.setMembers(
      pair.map(({ member }) => member),
      [],
    );
  }
  await until('the links are up', () =>
    pair.every((peer) => peer.transport.isConnected(peer === pair[0] ? 2 : 1)),
  );
  return pair;
}

const heartbeat: Message = { type: 'heartbeat', from: 1, to: 2, term: 1, commit: 0, readRound: 0 };
const append: MessageOf<'append'> = {
  type: 'append',
  from: 1,
  to: 2,
  term: 1,
  prevLogIndex: 0,
  prevLogTerm: 0,
  entries: [],
  commit: 0,
};
const snapshot: Message = {
  type: 'snapshot',
  from: 1,
  to: 2,
  term: 1,
  snapshot: { meta: { logIndex: 9, term: 1, membership: EMPTY_MEMBERSHIP }, data: new Uint8Array(0) },
};

describe('two managers', { timeout: 60_000 }, () => {
  test('delivers a heartbeat ahead of a snapshot, and the snapshot in full', async () => {
    const [one, two] = await startPair();
    await until('the control link carries', () => {
      one.transport.send([heartbeat]);
      return two.received.length > 0;
    });
    two.received.splice(0);
    one.transport.send([snapshot]);
    one.transport.send([heartbeat]);
    await until('the snapshot', () => two.received.some(({ type }) => type === 'snapshot'), 30_000);
    expect(two.received[0]?.type).toBe('heartbeat');
    const received = two.received.find((message) => message.type === 'snapshot');
    expect(received?.type === 'snapshot' && received.snapshot.data.length).toBe(SNAPSHOT_BYTES);
    expect(one.snapshotsSent).toEqual([true]);
  });

  test.each([
    ['bulk', append],
    ['bulk', snapshot],
    ['control', heartbeat],
  ] as const)('uses the other link while the %s link is down (%#)', async (rejects, message) => {
    const authority = await TestAuthority.create();
    const [one, two] = [await startPeer(authority, 1), await startPeer(authority, 2, { rejects })];
    one.transport.setMembers([one.member, two.member], []);
    let sent = 0;
    await until(
      'the message arrives',
      () => {
        if (message !== snapshot || one.snapshotsSent.length === sent) {
          one.transport.send([message]);
          sent += 1;
        }
        return two.received.length > 0;
      },
      30_000,
    );
    expect(two.received[0]?.type).toBe(message.type);
  });

  test('reports undeliverable messages instead of queuing them', async () => {
    const [one, two] = await startPair();
    two.transport.close();
    await two.server.close();
    await until('the link is down', () => !one.transport.isConnected(2));
    one.transport.send([append, snapshot]);
    await until('the snapshot is given up', () => one.snapshotsSent.length > 0);
    expect([one.unreachable, one.snapshotsSent]).toEqual([[2], [false]]);
  });

  test('drops and reports messages when 64 MiB are buffered for a peer', async () => {
    const [one] = await startPair({ secondHears: false });
    const data = new Uint8Array(1024 * 1024);
    const large: Message = { ...append, entries: [{ logIndex: 1, term: 1, kind: 'normal', data }] };
    let sent = 0;
    while (one.unreachable.length === 0 && sent < 200) {
      one.transport.send([large]);
      sent += 1;
    }
    expect(one.unreachable).toEqual([2]);
    // The kernel's socket buffers add to the limit.
    expect(sent).toBeGreaterThanOrEqual(64);
    expect(sent).toBeLessThan(100);
  });

  test('reconnects to a member that restarts at the same address', async () => {
    const authority = await TestAuthority.create();
    const one = await startPeer(authority, 1);
    const two = await startPeer(authority, 2);
    one.transport.setMembers([one.member, two.member], []);
    await until('the link is up', () => one.transport.isConnected(2));
    two.transport.close();
    await two.server.close();
    await until('the link is down', () => !one.transport.isConnected(2));
    const restarted = await startPeer(authority, 2, { port: Number(two.member.addr.split(':')[1]) });
    await until('the link is up again', () => one.transport.isConnected(2));
    await until('the control link carries', () => {
      one.transport.send([heartbeat]);
      return restarted.received.length > 0;
    });
    expect(restarted.received[0]?.type).toBe('heartbeat');
  });

  test('rejects a clone of a member while the original is alive', async () => {
    const authority = await TestAuthority.create();
    const one = await startPeer(authority, 1, { hasOwnHosts: true });
    const two = await startPeer(authority, 2);
    const members = [one.member, two.member];
    [one, two].forEach(({ transport }) => transport.setMembers(members, []));
    await until('the links are up', () => one.transport.isConnected(2) && two.transport.isConnected(1));
    const clone = await startPeer(authority, 2);
    clone.transport.setMembers(members, []);
    await until('the clone is refused', () => {
      clone.transport.send([{ ...heartbeat, from: 2, to: 1 }]);
      return warnings.filter((line) => line.includes('rejected as a clone')).length === 2;
    });
    await until('the original still gets the messages', () => {
      one.transport.send([heartbeat]);
      return two.received.length > 0;
    });
    expect([one.received, clone.received]).toEqual([[], []]);
  });

  /** Member 2 is down, and its clone has taken over the connections with member 1. */
  async function startWithClone() {
    const authority = await TestAuthority.create();
    const one = await startPeer(authority, 1, { hasOwnHosts: true });
    const [two, clone] = [await startPeer(authority, 2), await startPeer(authority, 2)];
    const members = [one.member, two.member];
    two.transport.close();
    await two.server.close();
    const reach = (peer: TestPeer): Promise<unknown> => {
      [one, peer].forEach(({ transport }) => transport.setMembers(members, []));
      return until('the host gets the messages', () => {
        one.transport.send([heartbeat]);
        return peer.received.length > 0;
      });
    };
    await reach(clone);
    const restartOriginal = async (): Promise<unknown> =>
      reach(await startPeer(authority, 2, { port: Number(two.member.addr.split(':')[1]) }));
    return { authority, one, two, clone, members, restartOriginal };
  }

  test('drops a known clone while the original is away, and admits the original again', async () => {
    const { authority, one, two, clone, members, restartOriginal } = await startWithClone();
    const restarted = await startPeer(authority, 2, { announces: clone.member.addr });
    warnings.splice(0);
    one.transport.setClones(new Map([['n2', { addr: two.member.addr, rejected: [clone.member.addr] }]]));
    restarted.transport.setMembers(members, []);
    await until('both links of both processes are rejected', () => {
      [clone, restarted].forEach(({ transport }) => transport.send([{ ...heartbeat, from: 2, to: 1 }]));
      return warnings.filter((line) => line.includes('rejected as a clone')).length >= 4;
    });
    expect([one.received, one.transport.isConnected(2)]).toEqual([[], false]);
    await restartOriginal();
  });

  test('returns to the original after a clone has come and gone', async () => {
    const { one, clone, restartOriginal } = await startWithClone();
    clone.transport.close();
    await restartOriginal();
    expect(one.transport.canReach(2)).toBe(true);
  });

  test('takes no part in elections until it knows the clones', async () => {
    const authority = await TestAuthority.create();
    const [one, two] = [await startPeer(authority, 1), await startPeer(authority, 2, { isReplaying: true })];
    const vote: Message = {
      type: 'voteReply',
      from: 1,
      to: 2,
      term: 1,
      isRejected: false,
      commit: 0,
      commitTerm: 0,
    };
    one.transport.setMembers([one.member, two.member], []);
    await until('a heartbeat arrives', () => {
      one.transport.send([vote, heartbeat]);
      return two.received.length > 0;
    });
    expect(two.received).not.toContainEqual(vote);
    two.transport.setClones(new Map());
    one.transport.send([vote]);
    await until('the vote arrives', () => two.received.some(({ type }) => type === 'voteReply'));
  });

  test('opens no connections after it is closed, even if a peer connects', async () => {
    const authority = await TestAuthority.create();
    const one = await startPeer(authority, 1);
    const two = await startPeer(authority, 2);
    two.transport.close();
    one.transport.setMembers([one.member, two.member], []);
    // Long enough for several connection attempts, none of which may make it connect back.
    await delay(500);
    expect(two.transport.isConnected(1)).toBe(false);
  });
});

test('the server closes without waiting for unauthenticated connections', async () => {
  const { server, member } = await startPeer(await TestAuthority.create(), 1);
  const silent = connect(Number(member.addr.split(':')[1]), '127.0.0.1');
  await once(silent, 'connect');
  const isClosed = once(silent, 'close');
  // Wait until the server has accepted the connection, or the kernel would reset it.
  await delay(100);
  await server.close();
  await isClosed;
}, 5_000);

test.each([
  ['heartbeat', 'control'],
  ['heartbeatReply', 'control'],
  ['vote', 'control'],
  ['preVote', 'control'],
  ['voteReply', 'control'],
  ['timeoutNow', 'control'],
  ['appendReply', 'control'],
  ['append', 'bulk'],
  ['snapshot', 'bulk'],
  ['forward', 'bulk'],
] as const)('sends %s over the %s link', (type, linkClass) => {
  expect(linkClassOf({ type } as Message)).toBe(linkClass);
});

describe('cluster epochs', () => {
  const RECOVERED_MS = 5_000;

  /** A peer connects back to an unknown member that it has admitted. */
  async function connectTo(from: TestPeer, ...others: TestPeer[]): Promise<void> {
    from.transport.setMembers(
      others.map(({ member }) => member),
      [],
    );
    await until('the peers have admitted each other', () =>
      others.every(
        ({ member, transport }) =>
          transport.isConnected(from.member.raftId) && from.transport.isConnected(member.raftId),
      ),
    );
  }

  async function sendHeartbeat(from: TestPeer, to: TestPeer): Promise<void> {
    const route = { from: from.member.raftId, to: to.member.raftId };
    await until('a heartbeat arrives', () => {
      from.transport.send([{ ...heartbeat, ...route }]);
      return to.received.some((message) => message.from === route.from);
    });
  }

  test('an abandoned member stays in its epoch when a new member replays the old membership', async () => {
    const authority = await TestAuthority.create();
    const survivor = await startPeer(authority, 1, { epochMs: RECOVERED_MS });
    const abandoned = await startPeer(authority, 2, { epochMs: 0 });
    const newcomer = await startPeer(authority, 3, { epochMs: RECOVERED_MS });
    await connectTo(newcomer, abandoned);
    expect(abandoned.state).toEqual({ epochMs: 0, isRemoved: false });

    abandoned.transport.setMembers([survivor.member], []);
    await until('the survivor rejects the abandoned member', () => abandoned.state.isRemoved);
  });

  test('a new member of the abandoned group is rejected, although it reached the survivor first', async () => {
    const authority = await TestAuthority.create();
    const survivor = await startPeer(authority, 1, { epochMs: RECOVERED_MS });
    const oldLeader = await startPeer(authority, 2, { epochMs: 0 });
    const newcomer = await startPeer(authority, 3);
    await connectTo(newcomer, survivor, oldLeader);
    await sendHeartbeat(oldLeader, newcomer);
    expect(newcomer.state.epochMs).toBe(0);
    await until('the survivor rejects the new member', () => newcomer.state.isRemoved);
  });

  test('a new member passes its epoch on to a peer that it connected to earlier', async () => {
    const authority = await TestAuthority.create();
    const survivor = await startPeer(authority, 1, { epochMs: RECOVERED_MS });
    const [first, second] = [await startPeer(authority, 2), await startPeer(authority, 3)];
    await connectTo(first, survivor, second);
    await sendHeartbeat(survivor, first);
    await sendHeartbeat(first, second);
    for (const { state } of [survivor, first, second]) {
      expect(state).toEqual({ epochMs: RECOVERED_MS, isRemoved: false });
    }
  });
});
