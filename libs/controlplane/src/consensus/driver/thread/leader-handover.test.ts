import { Prng } from '@skep/kernel';
import { RAFT_CONFIG_DEFAULTS, RaftNode, bootstrapState } from '@skep/raft';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';

import { LeaderHandover } from './leader-handover.ts';
import { ELECTION_TICKS, HUNG_TICKS } from './raft-timing.ts';

/** Raft members with instant disks and links. The first one leads. */
class Group {
  /** The IDs of the members whose main thread sends no commands. */
  readonly hung = new Set<number>();
  readonly members: { readonly node: RaftNode; readonly handover: LeaderHandover }[];

  constructor(size: number) {
    const members = Array.from({ length: size }, (_, i) => ({
      raftId: i + 1,
      nodeId: `n${i + 1}`,
      addr: '',
    }));
    this.members = members.map(({ raftId }) => {
      const config = { raftId, random: new Prng(raftId), electionTicks: ELECTION_TICKS };
      const node = new RaftNode({ ...RAFT_CONFIG_DEFAULTS, ...config }, bootstrapState(members));
      return { node, handover: new LeaderHandover(node, pino({ level: 'silent' })) };
    });
    this.#settle();
    this.members[0]!.node.campaign();
    this.#settle();
  }

  /** Returns the ID of the leader after the ticks. */
  run(ticks: number): number | undefined {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const { node, handover } of this.members) {
        if (!this.hung.has(node.raftId)) {
          handover.onCommand();
        }
        node.tick();
        handover.tick('fit');
      }
      this.#settle();
    }
    return this.members.find(({ node }) => node.isLeader)?.node.raftId;
  }

  #settle(): void {
    const nodes = this.members.map(({ node }) => node);
    for (let node; (node = nodes.find((each) => each.hasReady())) !== undefined;) {
      const ready = node.ready();
      node.advance();
      [...ready.messages, ...ready.messagesAfterWrite].forEach((message) =>
        nodes[message.to - 1]!.step(message),
      );
    }
  }
}

test('a leader survives a stall of its main thread, and is replaced when it hangs', () => {
  const group = new Group(3);
  expect(group.run(2 * HUNG_TICKS)).toBe(1);
  group.hung.add(1);
  expect(group.run(HUNG_TICKS - 2)).toBe(1);
  expect(group.run(2)).toBe(2);
});

test('the leadership passes over a hung follower', () => {
  const group = new Group(3);
  group.hung.add(1).add(2);
  expect(group.run(HUNG_TICKS + 10 * ELECTION_TICKS)).toBe(3);
});

test('a manager can be the leader again when its main thread responds', () => {
  const group = new Group(3);
  group.hung.add(1).add(2).add(3);
  expect(group.run(HUNG_TICKS + 10 * ELECTION_TICKS)).toBeUndefined();
  group.hung.delete(1);
  expect(group.run(10 * ELECTION_TICKS)).toBe(1);
});

test('the only manager stays the leader', () => {
  const group = new Group(1);
  group.hung.add(1);
  expect(group.run(2 * HUNG_TICKS)).toBe(1);
});

test('a slower leader repeats a failed transfer at once only after a reset', () => {
  const { node, handover } = new Group(3).members[0]!;
  const transfer = vi.spyOn(node, 'transferLeadership').mockReturnValue();
  handover.tick('slower');
  handover.tick('slower');
  expect(transfer).toHaveBeenCalledTimes(1);
  handover.resetRetry();
  handover.tick('slower');
  expect(transfer).toHaveBeenCalledTimes(2);
});
