import { Prng, present } from '@skep/kernel';
import { RAFT_CONFIG_DEFAULTS, RaftNode, bootstrapState, type Message } from '@skep/raft';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { packItems } from '../thread-protocol.ts';
import { RaftLoop, type RaftLoopOptions } from './raft-loop.ts';
import { ELECTION_TICKS, INFLIGHT_MESSAGES_MAX } from './raft-timing.ts';

const MEMBERS = [1, 2, 3].map((raftId) => ({ raftId, nodeId: `n${String(raftId)}`, addr: '' }));
const NO_WORK = { messages: 0, writes: 0, threadEvents: 0 };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.unstubAllGlobals().useRealTimers());

/** Three loops, whose messages and disk writes complete one at a time, each in its own event loop iteration. */
class Group {
  work = { ...NO_WORK };
  readonly #events: (() => void)[] = [];
  readonly members = MEMBERS.map(({ raftId }) => this.#startMember(raftId));

  /** Runs until the group is idle. No time passes, so no timer fires. */
  async settle(): Promise<void> {
    do {
      this.#events.shift()?.();
      await vi.advanceTimersByTimeAsync(0);
    } while (this.#events.length > 0);
  }

  #startMember(raftId: number): { readonly node: RaftNode; readonly loop: RaftLoop } {
    const config = {
      raftId,
      random: new Prng(1n),
      inflightMessagesMax: INFLIGHT_MESSAGES_MAX,
      piggybackCommit: true,
    };
    const node = new RaftNode({ ...RAFT_CONFIG_DEFAULTS, ...config }, bootstrapState(MEMBERS));
    const send = (messages: readonly Message[]): void => {
      this.work.messages += messages.length;
      this.#events.push(
        ...messages.map((message) => () => this.members[message.to - 1]?.loop.step([message])),
      );
    };
    const write = (): Promise<void> => {
      this.work.writes += 1;
      return new Promise((resolve) => this.#events.push(resolve));
    };
    const options = {
      node,
      wal: { write },
      transport: { send, setMembers: () => undefined },
      snapshotIndex: 0,
      logger: pino({ level: 'silent' }),
      electionTicks: ELECTION_TICKS,
      post: () => (this.work.threadEvents += 1),
      onChange: () => undefined,
      onFailure: (error: unknown) => expect.unreachable(String(error)),
    };
    return { node, loop: new RaftLoop(options as unknown as RaftLoopOptions) };
  }
}

test.each([1, 200])(
  '%i concurrent proposals cost one round of messages and one write per member',
  async (count) => {
    const group = new Group();
    const { node, loop } = present(group.members[0], 'the first member');
    group.members.forEach((member) => member.loop.schedule());
    await group.settle();
    node.campaign();
    loop.schedule();
    await group.settle();
    group.work = { ...NO_WORK };
    // A spy would put the fake function back after this file has ended.
    const passes = vi.fn(setImmediate);
    vi.stubGlobal('setImmediate', passes);
    const before = node.status().commit;
    const packed = packItems(Array.from({ length: count }, () => new Uint8Array(100)));
    loop.onCommand({ op: 'propose', firstId: 1, packed, term: undefined });
    await group.settle();
    expect(node.status().commit - before).toBe(count);
    expect(group.work).toEqual({ messages: 4, writes: 3, threadEvents: 1 });
    // One for the proposals and one for each message. A completed write causes none.
    expect(passes).toHaveBeenCalledTimes(5);
  },
);
