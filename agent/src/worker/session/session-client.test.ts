import { EventEmitter } from 'node:events';

import { pino } from 'pino';
import { describe, expect, test } from 'vitest';

import type { Timers } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_MIN, type NodeDescription } from '@skep/model';
import {
  AgentMessage,
  RPC_TABLE,
  decodeFrame,
  encodeFrame,
  type ManagerAddress,
  type ManagerMessage,
  type RpcSocket,
} from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';
import { SessionClient, type SessionPorts } from './session-client.ts';

const DESCRIPTION: NodeDescription = {
  hostname: 'n',
  platform: { os: 'linux', architecture: 'x86_64' },
  resources: { nanoCpus: 1, memoryBytes: 1 },
  engine: { version: '1', labels: {}, plugins: [] },
};

/** Fake timers that advance in small steps, so that promises settle in between. */
class TestTimers implements Timers {
  nowMs = 0;
  #due: { readonly atMs: number; readonly run: () => void }[] = [];

  after(delayMs: number, run: () => void): () => void {
    const entry = { atMs: this.nowMs + delayMs, run };
    this.#due.push(entry);
    return () => {
      this.#due = this.#due.filter((other) => other !== entry);
    };
  }

  async advance(durationMs: number): Promise<void> {
    for (const end = this.nowMs + durationMs; this.nowMs < end; this.nowMs += 10) {
      const due = this.#due.filter(({ atMs }) => atMs <= this.nowMs);
      this.#due = this.#due.filter(({ atMs }) => atMs > this.nowMs);
      for (const { run } of due) {
        run();
      }
      await new Promise(setImmediate);
    }
  }
}

/** Fake managers. A vanished one accepts no connection and never responds. */
class TestManagers {
  leader: string | undefined = 'h1';
  readonly vanished = new Set<string>();
  /** Nothing listens on these. */
  readonly refusing = new Set<string>();
  /** The managers that are elected, but cannot open sessions yet. */
  readonly starting = new Set<string>();
  readonly sessions: string[] = [];
  readonly dialed: string[] = [];
  level: number | undefined = SESSION_LEVEL;
  readonly statuses: AgentMessage[] = [];
  /** Follows each welcome, even if the agent has begun to close the connection. */
  afterWelcome: ManagerMessage | undefined;
  queries = 0;
  heartbeats = 0;
  hasThread = false;
  readonly keepAlives: Parameters<NonNullable<RpcSocket['keepAlive']>>[] = [];
  handshakeMs = 0;
  /** While it is set, the welcomes wait here, as they do while the agent's process is blocked. */
  unread: (() => void)[] | undefined;
  readonly #timers: Timers;
  /** Close codes of the connections that the agent closed. */
  readonly closeCodes: (number | undefined)[] = [];

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get openCount(): number {
    return this.dialed.length - this.closeCodes.length;
  }

  readonly dial = (addr: string): RpcSocket => {
    this.dialed.push(addr);
    const events = new EventEmitter();
    let isClosed = false;
    const close = (code?: number): void => {
      if (!isClosed) {
        isClosed = true;
        this.closeCodes.push(code);
        setImmediate(() => events.emit('close'));
      }
    };
    if (this.vanished.has(addr) || this.refusing.has(addr)) {
      this.#timers.after(this.refusing.has(addr) ? 0 : RPC_TABLE.session.endpoint.connectTimeoutMs, close);
    } else {
      this.#timers.after(this.handshakeMs, () => isClosed || events.emit('open'));
    }
    return {
      bufferedAmount: 0,
      ...(this.hasThread && { keepAlive: (...args) => void this.keepAlives.push(args) }),
      close,
      terminate: () => {
        close();
      },
      send: (frame) => {
        const response = this.#respond(addr, decodeFrame(AgentMessage, frame));
        if (response !== undefined && !isClosed) {
          const read = (): void => void events.emit('message', Buffer.from(encodeFrame(response)));
          if (response.t === 'welcome' && this.unread !== undefined) {
            this.unread.push(read);
          } else {
            setImmediate(read);
          }
          const next = response.t === 'welcome' ? this.afterWelcome : undefined;
          if (next !== undefined) {
            setImmediate(() => events.emit('message', Buffer.from(encodeFrame(next))));
          }
        }
      },
      on: (event: string, listener: (...args: never[]) => void) =>
        events.on(event, listener as (...args: unknown[]) => void),
    };
  };

  #respond(addr: string, message: AgentMessage): ManagerMessage | undefined {
    if (this.vanished.has(addr)) {
      return undefined;
    }
    const leader = this.leader === undefined ? {} : { leaderAddr: this.leader };
    switch (message.t) {
      case 'whoLeads':
        this.queries += 1;
        return { t: 'leader', ...leader, managers: [] };
      case 'heartbeat':
        this.heartbeats += 1;
        return { t: 'heartbeatAck' };
      case 'hello':
        if (addr !== this.leader || this.starting.has(addr)) {
          return { t: 'notLeader', ...leader, managers: [] };
        }
        this.sessions.push(addr);
        return {
          t: 'welcome',
          v: 1,
          sessionId: `s${String(this.sessions.length)}`,
          nodeId: 'n',
          role: 'worker',
          heartbeatMs: 1_000,
          managers: [],
          dataPathPort: 4789,
          cluster: { id: 'c', name: 'default' },
          ...(this.level === undefined ? {} : { level: this.level }),
        };
      case 'status':
        this.statuses.push(message);
        return undefined;
      default:
        return undefined;
    }
  }
}

function newClient(
  managers: TestManagers,
  timers: TestTimers,
  managersChanged: (managers: readonly ManagerAddress[]) => void = () => undefined,
  ports: Partial<SessionPorts> = {},
): SessionClient {
  return new SessionClient({
    log: pino({ level: 'silent' }),
    identity: () => Promise.resolve({} as NodeTls),
    managers: () => ['h1', 'h2', 'h3'].map((addr) => ({ nodeId: addr, addr })),
    hosts: () => ['h4', 'h5'],
    hello: () => Promise.resolve({ t: 'hello', v: 1, description: DESCRIPTION }),
    opened: () => undefined,
    received: () => undefined,
    closed: () => undefined,
    removed: () => undefined,
    managersChanged,
    random: () => 0.5,
    timers,
    dial: managers.dial,
    ...ports,
  });
}

describe('the session level of the leader', () => {
  const status = { state: 'running', atMs: 1, message: 'started' } as const;
  const report = (localData?: string[]): AgentMessage => ({
    t: 'status',
    batch: 1,
    updates: [{ taskId: 't1', status: { ...status, ...(localData && { localData }) } }],
  });

  test.each([
    [SESSION_LEVEL, ['/srv']],
    [SESSION_LEVEL_MIN, undefined],
  ])('level %i gets the local data %j', async (level, localData) => {
    const timers = new TestTimers();
    const managers = Object.assign(new TestManagers(timers), { level });
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(1_000);
    client.send(report(['/srv']));
    expect(managers.statuses).toEqual([report(localData)]);
    await client.stop();
  });

  test.each([SESSION_LEVEL_MIN - 1, undefined])(
    'level %s gets no session until its upgrade',
    async (level) => {
      const timers = new TestTimers();
      const managers = Object.assign(new TestManagers(timers), { level });
      managers.afterWelcome = { t: 'assignments', mode: 'complete', resultsIn: '', changes: [] };
      const events: string[] = [];
      const errors: string[] = [];
      const client = newClient(managers, timers, undefined, {
        log: pino({ level: 'error' }, { write: (line: string) => void errors.push(line) }),
        opened: () => void events.push('opened'),
        received: ({ t }) => void events.push(t),
        leaderTooOld: (addr) => void events.push(`${addr} is too old`),
      });
      client.start();
      await timers.advance(3_000);
      expect(events.splice(0)).toEqual(['h1 is too old', 'h1 is too old']);
      expect(errors).toEqual([expect.stringContaining('Stop Skep on all managers, upgrade them, and start')]);
      expect(client.send(report())).toBe(false);
      expect(managers.closeCodes).toContain(1012);
      managers.level = SESSION_LEVEL;
      await timers.advance(3_000);
      expect(events).toEqual(['opened', 'assignments']);
      await client.stop();
    },
  );
});

describe('SessionClient', () => {
  test.each([
    [true, 1012],
    [false, undefined],
  ])('signals a restart in the close code: %j', async (isRestart, code) => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(1_000);
    managers.closeCodes.length = 0;
    await client.stop({ isRestart });
    expect(managers.closeCodes).toEqual([code]);
  });

  test('leaves the heartbeats to a socket with a thread, from the hello on, and reacts to its faults', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    managers.hasThread = true;
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(5_000);
    // The first call precedes the welcome, which a blocked process would read too late.
    expect(managers.keepAlives.map(([intervalMs]) => intervalMs)).toEqual([500, 1_000]);
    expect(managers.heartbeats).toBe(0);
    managers.leader = 'h2';
    managers.keepAlives[1]![1]!('late');
    await timers.advance(500);
    managers.keepAlives[3]![1]!('silent');
    await timers.advance(500);
    expect(managers.sessions).toEqual(['h1', 'h2', 'h2']);
    await client.stop();
  });

  test.each([
    ['reads a welcome that arrived while the process was blocked', true, ['h1']],
    ['connects again if the welcome does not arrive', false, ['h1', 'h1']],
  ])('%s', async (_name, hasArrived, sessions) => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    const unread: (() => void)[] = [];
    managers.unread = unread;
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(500);
    managers.unread = undefined;

    // After a block, the event loop runs the timers before it reads.
    timers.nowMs += 20_000;
    await timers.advance(10);
    unread.filter(() => hasArrived).forEach((read) => read());
    await timers.advance(1_000);

    expect([client.isOpen, managers.sessions]).toEqual([true, sessions]);
    await client.stop();
  });

  test('keeps its manager list when a manager reports an empty one', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    managers.leader = 'h2';
    const updates: unknown[] = [];
    const client = newClient(managers, timers, (list) => updates.push(list));
    client.start();
    await timers.advance(3_000);
    expect(managers.sessions).toEqual(['h2']);
    expect(updates).toEqual([]);
    await client.stop();
  });

  test('fails over to the new leader before the heartbeat timeout', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(3_000);
    expect(managers.sessions).toEqual(['h1']);
    managers.vanished.add('h1');
    managers.leader = undefined;
    await timers.advance(1_000);
    managers.leader = 'h3';
    await timers.advance(1_000);
    expect(managers.sessions).toEqual(['h1', 'h3']);
    await client.stop();
  });

  test('keeps the session with a slow leader', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(1_000);
    managers.vanished.add('h1');
    await timers.advance(1_800);
    managers.vanished.delete('h1');
    await timers.advance(10_000);
    expect(managers.sessions).toEqual(['h1']);
    expect(client.isOpen).toBe(true);
    await client.stop();
  });

  test('finds the managers among its peers when all known ones are gone', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    ['h1', 'h2', 'h3', 'h4:2377'].forEach((addr) => managers.vanished.add(addr));
    managers.leader = 'h5:2377';
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(60_000);
    expect(managers.sessions).toEqual(['h5:2377']);
    await client.stop();
  });

  test('finds the leader while a known manager is unreachable', async () => {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    managers.vanished.add('h1');
    managers.leader = 'h2';
    const client = newClient(managers, timers);
    client.start();
    await timers.advance(300);
    expect(managers.sessions).toEqual(['h2']);
    await client.stop();
  });
});

/** After a failover, all nodes search at once, and each connection costs a manager a TLS handshake. */
describe('the search for the leader', () => {
  function setUp(leader: string | undefined) {
    const timers = new TestTimers();
    const managers = new TestManagers(timers);
    managers.leader = leader;
    return { timers, managers, client: newClient(managers, timers) };
  }

  test.each([500, 2_500])('connects to each manager once during an election of %i ms', async (electionMs) => {
    const { timers, managers, client } = setUp(undefined);
    client.start();
    await timers.advance(electionMs);
    managers.leader = 'h2';
    await timers.advance(400);
    expect(managers.sessions).toEqual(['h2']);
    expect(managers.dialed).toEqual(['h1', 'h2', 'h3']);
    expect(managers.openCount).toBe(1);
    await client.stop();
  });

  test('connects to each follower once when the leader fails', async () => {
    const { timers, managers, client } = setUp('h1');
    client.start();
    await timers.advance(1_000);
    managers.dialed.length = 0;
    managers.vanished.add('h1');
    await timers.advance(2_000);
    managers.leader = 'h3';
    await timers.advance(400);
    expect(managers.sessions).toEqual(['h1', 'h3']);
    expect(managers.dialed).toEqual(['h2', 'h3']);
    await client.stop();
  });

  test('waits for a manager that is busy with the handshakes of other nodes', async () => {
    const { timers, managers, client } = setUp('h1');
    ['h4:2377', 'h5:2377'].forEach((addr) => managers.refusing.add(addr));
    managers.handshakeMs = 8_000;
    client.start();
    await timers.advance(8_200);
    expect(managers.sessions).toEqual(['h1']);
    expect(managers.dialed.filter((addr) => !managers.refusing.has(addr))).toEqual(['h1', 'h2', 'h3']);
    await client.stop();
  });

  test('slows down while the cluster has no quorum, and still contacts each manager', async () => {
    const { timers, managers, client } = setUp(undefined);
    ['h2', 'h3', 'h4:2377', 'h5:2377'].forEach((addr) => managers.refusing.add(addr));
    client.start();
    await timers.advance(20_000);
    managers.queries = 0;
    managers.dialed.length = 0;
    await timers.advance(30_000);
    expect(managers.queries).toBeLessThanOrEqual(35);
    expect([2, 3]).toContain(managers.dialed.filter((addr) => addr === 'h1').length);
    managers.leader = 'h1';
    await timers.advance(1_300);
    expect(managers.sessions).toEqual(['h1']);
    await client.stop();
  });

  test('backs off while the new leader rejects sessions', async () => {
    const { timers, managers, client } = setUp('h2');
    managers.starting.add('h2');
    client.start();
    await timers.advance(2_000);
    expect(managers.dialed.length).toBeLessThanOrEqual(10);
    managers.starting.clear();
    await timers.advance(1_000);
    expect(managers.sessions).toEqual(['h2']);
    await client.stop();
  });

  test('does not wait for a lost leader that the followers still report', async () => {
    const { timers, managers, client } = setUp('h1');
    managers.vanished.add('h1');
    client.start();
    await timers.advance(500);
    managers.leader = 'h2';
    await timers.advance(300);
    expect(managers.sessions).toEqual(['h2']);
    await client.stop();
  });

  test('closes its connections when the leader responds again, and when it stops', async () => {
    const { timers, managers, client } = setUp('h1');
    client.start();
    await timers.advance(500);
    managers.vanished.add('h1');
    await timers.advance(1_400);
    expect(managers.openCount).toBe(3);
    managers.vanished.clear();
    await timers.advance(1_000);
    expect(managers.openCount).toBe(1);
    managers.vanished.add('h1');
    await timers.advance(1_000);
    await client.stop();
    expect(managers.openCount).toBe(0);
  });

  test('does not open a session with the certificate from before a renewal', async () => {
    const { timers, managers, client } = setUp(undefined);
    client.start();
    await timers.advance(500);
    client.reconnect();
    expect(managers.openCount).toBe(0);
    managers.leader = 'h1';
    await timers.advance(300);
    expect(managers.sessions).toEqual(['h1']);
    await client.stop();
  });
});
