import { reservePort, until } from '@skep/kernel/testing';
import { afterEach, describe, expect, test } from 'vitest';

import type { SwarmError } from '@skep/kernel';

import { TestGroup } from '../../testing/test-group.ts';

let group: TestGroup | undefined;
afterEach(async () => {
  await group?.close();
  group = undefined;
});

const TIMEOUT = { timeoutMs: 10_000 };

/** The error that a promise rejects with. */
async function errorOf(promise: Promise<unknown>): Promise<SwarmError> {
  return promise.then(
    () => {
      throw new Error('it did not fail');
    },
    (error: unknown) => error as SwarmError,
  );
}

describe('three managers over TLS', { timeout: 90_000 }, () => {
  test('elect a leader, replicate, fail over, and let the old leader catch up', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const first = await group.leader();
    for (let i = 0; i < 20; i += 1) {
      await first.handle.propose(Buffer.from(`a${String(i)}`), TIMEOUT);
    }
    await group.stop(first.nodeId);
    const rest = ['n1', 'n2', 'n3'].filter((nodeId) => nodeId !== first.nodeId);
    const second = await group.leader(rest);
    await second.handle.propose(Buffer.from('b'), TIMEOUT);
    const restarted = await group.restart(first.nodeId);
    await until('the old leader has everything', () => restarted.applied.at(-1) === 'b');
    expect(restarted.applied).toEqual(second.applied);
    expect(restarted.applied).toHaveLength(21);
  });

  test('retain every acknowledged change when all restart', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const count = 200;
    await Promise.all(
      Array.from({ length: count }, (_, i) => leader.handle.propose(Buffer.from(`v${String(i)}`), TIMEOUT)),
    );
    const ids = ['n1', 'n2', 'n3'];
    await Promise.all(ids.map((nodeId) => group?.stop(nodeId) ?? Promise.resolve()));
    for (const nodeId of ids) {
      await group.restart(nodeId);
    }
    const again = await group.leader();
    const { logIndex } = await again.handle.propose(Buffer.from('after'), TIMEOUT);
    const members = [...group.members.values()];
    await until('all have applied it', () => members.every((member) => member.lastIndex >= logIndex));
    for (const member of members) {
      expect(member.applied.slice(0, count)).toEqual(
        Array.from({ length: count }, (_, i) => `v${String(i)}`),
      );
      expect(member.applied.at(-1)).toBe('after');
    }
  });

  test('a fourth member joins from a snapshot, and restarts from its local snapshot', async () => {
    group = await TestGroup.create({ snapshotIntervalEntries: 50, snapshotKeepEntries: 5 });
    await group.grow(3);
    const leader = await group.leader();
    for (let i = 0; i < 180; i += 1) {
      await leader.handle.propose(Buffer.from(`v${String(i)}`), TIMEOUT);
    }
    await until(
      'a snapshot',
      () => leader.snapshotsTaken >= 2 && leader.handle.status().snapshotIndex >= 100,
    );
    const fourth = await group.add('n4', { kind: 'join', peers: [leader.addr] });
    await until('it has everything', () => fourth.applied.length === 180);
    expect(fourth.applied).toEqual(leader.applied);
    expect(fourth.snapshotsRestored).toBe(1);
    await until('it is a voter', () => {
      const self = leader.handle.status().members.find((member) => member.nodeId === 'n4');
      return self?.role === 'voter';
    });
    await group.stop('n4');
    const restarted = await group.restart('n4');
    await until('it has everything again', () => restarted.applied.length === 180);
    expect(restarted.applied).toEqual(leader.applied);
  });

  test('elect a leader with expired certificates after a long outage, and renew them one by one', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const names = [...group.members.keys()];
    const { authority } = group;
    for (const name of names) {
      await group.stop(name);
      group.setTls(name, await authority.issueExpired(name, 'manager'));
    }
    for (const name of names) {
      await group.restart(name);
    }
    await (await group.leader()).handle.propose(Buffer.from('back'), TIMEOUT);
    for (const name of names) {
      await group.members.get(name)?.handle.setTls(await authority.issue(name, 'manager'));
      await (await group.leader()).handle.propose(Buffer.from(name), TIMEOUT);
    }
    const members = [...group.members.values()];
    await until('all have everything', () => members.every(({ applied }) => applied.at(-1) === names.at(-1)));
  });

  test('a minority rejects writes and reads, and resumes when the quorum returns', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const others = ['n1', 'n2', 'n3'].filter((nodeId) => nodeId !== leader.nodeId);
    await Promise.all(others.map((nodeId) => group?.stop(nodeId) ?? Promise.resolve()));
    const inFlight = errorOf(leader.handle.propose(Buffer.from('x'), TIMEOUT));
    await until('the leader steps down', () => !leader.handle.status().hasQuorum);
    expect((await errorOf(leader.handle.propose(Buffer.from('y'), TIMEOUT))).code).toBe('unavailable');
    expect((await errorOf(leader.handle.readIndex())).code).toBe('unavailable');
    expect((await inFlight).code).toBe('unavailable');
    await group.restart(others[0] ?? '');
    const next = await group.leader();
    await next.handle.propose(Buffer.from('z'), TIMEOUT);
    expect(next.applied).not.toContain('y');
  });

  test('a follower redirects to the leader, serves ReadIndex, and accepts a leadership transfer', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const follower = [...group.members.values()].find((member) => member !== leader);
    if (follower === undefined) {
      throw new Error('no follower');
    }
    const rejection = await errorOf(follower.handle.propose(Buffer.from('x'), TIMEOUT));
    expect(rejection.code).toBe('not_leader');
    expect(rejection.details['leaderAddr']).toBe(leader.addr);
    const { logIndex } = await leader.handle.propose(Buffer.from('x'), TIMEOUT);
    expect(await follower.handle.readIndex()).toBeGreaterThanOrEqual(logIndex);
    await leader.handle.transferLeadership(follower.nodeId);
    await until('the follower leads', () => follower.handle.status().role === 'leader');
    await follower.handle.propose(Buffer.from('y'), TIMEOUT);
  });

  test('a proposal of an earlier term is rejected, even if the same manager was reelected', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const other = [...group.members.values()].find((member) => member !== leader);
    const { term } = leader.handle.status();
    await leader.handle.propose(Buffer.from('x'), { ...TIMEOUT, term });
    await leader.handle.transferLeadership(other?.nodeId);
    await until('the other leads', () => other?.handle.status().role === 'leader');
    await other?.handle.transferLeadership(leader.nodeId);
    await until('it leads again', () => leader.handle.status().role === 'leader');
    const late = errorOf(leader.handle.propose(Buffer.from('late'), { ...TIMEOUT, term }));
    // Another proposal in the same event loop iteration is not affected.
    const { logIndex } = await leader.handle.propose(Buffer.from('y'), TIMEOUT);
    expect((await late).code).toBe('not_leader');
    const current = { ...TIMEOUT, term: leader.handle.status().term };
    expect((await leader.handle.propose(Buffer.from('z'), current)).logIndex).toBe(logIndex + 1);
  });

  test('a removed member learns of its removal', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const removedId = ['n1', 'n2', 'n3'].find((nodeId) => nodeId !== leader.nodeId) ?? '';
    await leader.handle.changeMembership({ kind: 'remove', nodeId: removedId });
    expect(leader.handle.status().members).toHaveLength(2);
    const itself = await errorOf(leader.handle.changeMembership({ kind: 'remove', nodeId: leader.nodeId }));
    expect(itself.message).toContain('transfer leadership first');
    const removed = group.members.get(removedId);
    await until('it knows', () => removed?.handle.status().isRemoved === true);
    await leader.handle.propose(Buffer.from('x'), TIMEOUT);
    expect((await errorOf(leader.handle.changeMembership({ kind: 'remove', nodeId: removedId }))).code).toBe(
      'not_found',
    );
  });

  test('a membership change that would lose the quorum is rejected', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const [offline = '', live = ''] = ['n1', 'n2', 'n3'].filter((nodeId) => nodeId !== leader.nodeId);
    await group.stop(offline);
    await until('it is missed', () => {
      const { members } = leader.handle.status();
      return members.some((member) => member.nodeId === offline && member.isReachable === false);
    });
    const rejection = await errorOf(leader.handle.changeMembership({ kind: 'demote', nodeId: live }));
    expect(rejection.code).toBe('failed_precondition');
    expect(rejection.message).toContain('2 managers with 1 reachable, but quorum requires 2');
    await leader.handle.changeMembership({ kind: 'remove', nodeId: offline });
    await leader.handle.changeMembership({ kind: 'demote', nodeId: live });
    await leader.handle.propose(Buffer.from('alone'), TIMEOUT);
  });

  test('a member that restarts at another address reports it to the others', async () => {
    group = await TestGroup.create();
    await group.grow(3);
    const leader = await group.leader();
    const moving = ['n1', 'n2', 'n3'].find((nodeId) => nodeId !== leader.nodeId) ?? '';
    await group.stop(moving);
    const addr = `127.0.0.1:${String(await reservePort())}`;
    const moved = await group.restart(moving, addr);
    await until('the leader knows the address', () =>
      leader.handle.status().members.some((member) => member.addr === addr),
    );
    const { logIndex } = await leader.handle.propose(Buffer.from('x'), TIMEOUT);
    await until('it follows', () => moved.lastIndex >= logIndex);
  });

  test('an address change at runtime is committed, and peers connect to the new address', async () => {
    group = await TestGroup.create();
    group.listenHost = '0.0.0.0';
    await group.grow(3);
    const leader = await group.leader();
    const moving = [...group.members.values()].find((member) => member !== leader);
    const { term } = leader.handle.status();
    // All of 127.0.0.0/8 is loopback, and the members listen on every address.
    const addr = moving?.addr.replace('127.0.0.1', '127.0.0.2') ?? '';
    await moving?.handle.setAddress(addr);
    await until('all know the address', () =>
      [...(group?.members.values() ?? [])].every((member) =>
        member.handle.status().members.some((item) => item.addr === addr),
      ),
    );
    const { logIndex } = await leader.handle.propose(Buffer.from('x'), TIMEOUT);
    await until('it follows there', () => (moving?.lastIndex ?? 0) >= logIndex);
    expect(leader.handle.status().term).toBe(term);
  });

  test('a restart without stored state is rejected', async () => {
    group = await TestGroup.create();
    const rejection = await errorOf(group.add('n1', { kind: 'restart' }));
    expect(rejection.code).toBe('failed_precondition');
    expect(rejection.message).toContain('no manager state');
  });
});
