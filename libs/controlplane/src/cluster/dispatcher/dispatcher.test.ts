import { decodeCbor } from '@skep/kernel';
import { SESSION_LEVEL_LABEL, SESSION_LEVEL_MIN, SESSION_LEVEL } from '@skep/model';
import type { WriteTx } from '@skep/store';
import {
  ManagerMessage,
  SESSION_PROTOCOL_VERSION,
  decodeFrame,
  encodeFrame,
  type AgentMessage,
} from '@skep/wire';
import { describe, expect, test } from 'vitest';

import type { UpdateContext, UpdateResult } from '../../consensus/state/state-access.ts';
import type { Channel } from '../../transport/channel.ts';
import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { Dispatcher } from './dispatcher.ts';

const descriptionOf = (level: number) => ({
  hostname: 'host-1',
  platform: { os: 'linux', architecture: 'x86_64' },
  resources: { nanoCpus: 4e9, memoryBytes: 8e9 },
  engine: { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(level) } },
});

/** A leader with one node. Updates are applied immediately, but resolve only when the test releases them. */
class Leader {
  readonly #cluster = new MiniCluster();
  readonly #pending: (() => void)[] = [];
  readonly dispatcher: Dispatcher;

  constructor(prepare: (tx: WriteTx) => unknown = () => undefined) {
    const cluster = this.#cluster;
    cluster.addNode('n1', { name: 'worker-1' });
    cluster.run(prepare);
    this.dispatcher = new Dispatcher({
      nodeId: 'another',
      ...cluster.ports,
      managers: () => [],
      leaderAddr: () => undefined,
      update: (context, fn) => this.#update(context, fn),
      updateInBatches: (context, fn) => this.#update(context, fn),
    });
    this.dispatcher.leadershipGained();
  }

  #update<T>(_context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    const value = this.#cluster.run(fn);
    return new Promise((resolve) => {
      this.#pending.push(() => {
        resolve({ value } as UpdateResult<T>);
      });
    });
  }

  /** Resolves the pending updates. */
  async resolveUpdates(): Promise<void> {
    this.#pending.splice(0).forEach((resolveUpdate) => {
      resolveUpdate();
    });
    await new Promise((resolve) => setImmediate(resolve));
  }

  advance(ms: number): void {
    this.#cluster.pass(ms);
  }

  get state(): string | undefined {
    return this.#cluster.store.view().get('node', 'n1')?.status.state;
  }
}

/** Connects an agent that sends its hello, and collects the messages to it in `received`. */
function sendHello(
  leader: Leader,
  level = SESSION_LEVEL,
  received: ManagerMessage[] = [],
): { isOpen: boolean } {
  return connect(
    leader,
    { t: 'hello', v: SESSION_PROTOCOL_VERSION, description: descriptionOf(level) },
    received,
  );
}

function connect(
  { dispatcher }: Leader,
  first: AgentMessage,
  received: ManagerMessage[] = [],
): { isOpen: boolean } {
  const channel = {
    id: 1,
    path: '/session',
    query: {},
    peer: { nodeId: 'n1', role: 'worker', clusterId: 'cluster', certificatePem: '' },
    remoteAddress: '10.0.0.1',
    isOpen: true as boolean,
    send: (frame: Uint8Array) => {
      received.push(decodeCbor(frame) as ManagerMessage);
      return true;
    },
    onDrain: () => undefined,
    onFrame: (callback: (frame: Uint8Array) => void) => {
      callback(encodeFrame(first));
    },
    pause: () => undefined,
    resume: () => undefined,
    close: () => {
      channel.isOpen = false;
    },
    onClose: () => undefined,
  } satisfies Channel;
  dispatcher.accept(channel);
  return channel;
}

describe('a node whose agent was restarted', () => {
  test('stays ready if its grace period expires while its new session is being committed', async () => {
    const leader = new Leader();
    sendHello(leader);
    leader.advance(10_000);
    await leader.resolveUpdates();
    expect(leader.dispatcher.connectedNodeIds()).toEqual(['n1']);
    expect(leader.state).toBe('ready');
  });

  test('is marked down if its registration is committed, but no session follows', () => {
    const leader = new Leader();
    sendHello(leader);
    leader.advance(20_000);
    expect(leader.state).toBe('down');
  });

  test('is marked down if it disconnects again before its session starts', async () => {
    const leader = new Leader();
    sendHello(leader).isOpen = false;
    leader.advance(10_000);
    await leader.resolveUpdates();
    expect(leader.state).toBe('ready');
    leader.advance(10_000);
    expect(leader.state).toBe('down');
  });
});

describe('after an election', () => {
  test('a node that does not connect is down after 2.5 seconds', () => {
    const leader = new Leader();
    leader.advance(2_800);
    expect(leader.state).toBe('down');
  });

  test.each([
    ['running', 'ready'],
    ['paused', 'down'],
  ] as const)(
    'during a %s upgrade, a node that has not connected after 14 seconds is %s',
    (state, expected) => {
      const timing = { startedAtMs: 0, monitorMs: 0, timeoutMs: 1 };
      const upgrade = {
        id: 'u1',
        run: 'r1',
        decisions: 1,
        state,
        parallel: 1,
        packages: [],
        nodes: [],
        leftOut: [],
      };
      const leader = new Leader((tx) => tx.create('upgrade', { ...upgrade, ...timing }));
      leader.advance(14_000);
      expect(leader.state).toBe(expected);
      leader.advance(1_500);
      expect(leader.state).toBe('down');
    },
  );

  test('a node that has connected has three heartbeats to open its session', () => {
    const leader = new Leader();
    leader.advance(2_000);
    connect(leader, { t: 'whoLeads' });
    leader.advance(2_800);
    expect(leader.state).toBe('ready');
    leader.advance(600);
    expect(leader.state).toBe('down');
  });

  test('a node that keeps connecting without opening a session is down after 15 seconds', () => {
    const leader = new Leader();
    for (let seconds = 0; seconds < 16; seconds += 1) {
      expect(leader.state).toBe('ready');
      connect(leader, { t: 'whoLeads' });
      leader.advance(1_000);
    }
    expect(leader.state).toBe('down');
  });
});

test.each([SESSION_LEVEL_MIN, SESSION_LEVEL])(
  'an agent of level %i learns the level of the leader',
  async (level) => {
    const leader = new Leader();
    const received: ManagerMessage[] = [];
    sendHello(leader, level, received);
    await leader.resolveUpdates();
    const [welcome] = received;
    expect(welcome?.t === 'welcome' && welcome.level).toBe(SESSION_LEVEL);
  },
);

test('an agent below the minimum level gets no session, and an error that names the upgrade step', async () => {
  const leader = new Leader();
  const received: ManagerMessage[] = [];
  const channel = sendHello(leader, SESSION_LEVEL_MIN - 1, received);
  await leader.resolveUpdates();
  expect([channel.isOpen, leader.dispatcher.connectedNodeIds(), received.length]).toEqual([false, [], 1]);
  expect(() => decodeFrame(ManagerMessage, encodeFrame(received[0]))).toThrow(
    'stop Skep on this node, install the new version and start it',
  );
});

test('the error for a stream to a node without a session names the node', () => {
  expect(() => new Leader().dispatcher.openStream('n1', { kind: 'loadImage' })).toThrow(
    'node worker-1 is not connected',
  );
});
