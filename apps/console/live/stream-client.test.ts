import { beforeEach, describe, expect, test } from 'vitest';

import { TOPICS, TOPIC_PERMISSIONS } from './protocol.ts';
import { LiveStore } from './store.ts';
import {
  OFFLINE_AFTER_MS,
  RECONNECTING_AFTER_MS,
  StreamClient,
  type SocketHandlers,
} from './stream-client.ts';

/** Test harness with a fake clock and fake sockets. */
class Harness {
  nowMs = 1_000_000;
  timers: { readonly id: number; readonly atMs: number; readonly run: () => void }[] = [];
  sockets: {
    readonly handlers: SocketHandlers;
    readonly sent: Record<string, unknown>[];
    isClosed: boolean;
  }[] = [];
  #next = 0;
  readonly store = new LiveStore({
    indexes: [],
    schedule: (commit) => {
      commit();
    },
  });
  readonly client = new StreamClient({
    store: this.store,
    build: 'b',
    locale: () => 'en',
    environment: {
      connect: (_subprotocol, handlers) => {
        const socket = { handlers, sent: [] as Record<string, unknown>[], isClosed: false };
        this.sockets.push(socket);
        return {
          send: (text) => socket.sent.push(JSON.parse(text) as Record<string, unknown>),
          close: () => {
            socket.isClosed = true;
          },
        };
      },
      now: () => this.nowMs,
      random: () => 1,
      setTimer: (run, delayMs) => {
        this.#next += 1;
        this.timers.push({ id: this.#next, atMs: this.nowMs + delayMs, run });
        return this.#next;
      },
      clearTimer: (timer) => {
        this.timers = this.timers.filter(({ id }) => id !== timer);
      },
    },
  });

  get socket() {
    return this.sockets.at(-1)!;
  }

  advance(milliseconds: number): void {
    const end = this.nowMs + milliseconds;
    for (;;) {
      const due = this.timers
        .filter(({ atMs }) => atMs <= end)
        .toSorted((a, b) => a.atMs - b.atMs || a.id - b.id)[0];
      if (due === undefined) {
        break;
      }
      this.timers = this.timers.filter((timer) => timer !== due);
      this.nowMs = due.atMs;
      due.run();
    }
    this.nowMs = end;
  }

  receive(frame: object): void {
    this.socket.handlers.onText(JSON.stringify(frame));
  }

  welcome(rev: number, resumed = false, fields = {}): void {
    this.socket.handlers.onOpen();
    this.receive({
      t: 'welcome',
      epoch: 'e',
      rev,
      now: this.nowMs + 500,
      build: 'other',
      node: { id: 'm1', name: 'm1', role: 'manager' },
      user: {},
      perms: Object.values(TOPIC_PERMISSIONS),
      resumed,
      managers: [{ id: 'm1', name: 'm1', reachable: true, leader: true }],
      quorum: true,
      deps: { db: 'ok', metrics: 'off' },
      ...fields,
    });
    if (!resumed) {
      TOPICS.forEach((topic) => {
        this.receive({ t: 'snap', topic, rev, part: 0, last: true, cols: ['id'], rows: [] });
      });
    }
  }
}

let harness: Harness;
beforeEach(() => {
  harness = new Harness();
});

describe('the first connection', () => {
  test('notifies for the welcome and the complete snapshot, not for each topic', () => {
    const seen: string[] = [];
    harness.client.start();
    harness.client.subscribe(() => seen.push(harness.client.connection.freshness));
    harness.welcome(5);
    expect(seen).toEqual(['connecting', 'live']);
  });

  test('sends hello without a resume point, and is live after the complete snapshot', () => {
    harness.client.start();
    expect(harness.client.connection.freshness).toBe('connecting');
    harness.welcome(7);
    expect(harness.socket.sent[0]).toMatchObject({ t: 'hello', v: 1, topics: [...TOPICS] });
    expect(harness.socket.sent[0]).not.toHaveProperty('resume');
    expect(harness.client.connection).toMatchObject({ freshness: 'live', skewMs: 500, quorum: true });
  });
});

describe('when the manager dies', () => {
  beforeEach(() => {
    harness.client.start();
    harness.welcome(7);
    harness.receive({ t: 'mark', rev: 9, ts: 0 });
    harness.socket.handlers.onClose();
  });

  test('stays live for a moment, then reports reconnecting, then offline', () => {
    expect(harness.client.connection.freshness).toBe('live');
    harness.advance(RECONNECTING_AFTER_MS);
    expect(harness.client.connection.freshness).toBe('reconnecting');
    harness.advance(OFFLINE_AFTER_MS);
    expect(harness.client.connection.freshness).toBe('offline');
  });

  test('resumes from the last revision', () => {
    harness.advance(300);
    expect(harness.sockets).toHaveLength(2);
    harness.welcome(9, true);
    expect(harness.socket.sent[0]).toMatchObject({ resume: { epoch: 'e', rev: 9 } });
    expect(harness.client.connection.freshness).toBe('live');
  });

  test('retries with exponential backoff up to eight seconds', () => {
    const gaps: number[] = [];
    let before = harness.nowMs;
    for (let attempt = 0; attempt < 8; attempt += 1) {
      const count = harness.sockets.length;
      while (harness.sockets.length === count) {
        harness.advance(50);
      }
      gaps.push(harness.nowMs - before);
      before = harness.nowMs;
      harness.socket.handlers.onClose();
    }
    expect(gaps).toEqual([250, 500, 1_000, 2_000, 4_000, 8_000, 8_000, 8_000]);
  });

  test('reconnects immediately on wake', () => {
    harness.client.wake();
    expect(harness.sockets).toHaveLength(2);
  });
});

describe('when the manager is silent', () => {
  beforeEach(() => {
    harness.client.start();
    harness.welcome(7);
  });

  test('stays live while pings get a response', () => {
    for (let second = 0; second < 20; second += 1) {
      harness.advance(1_000);
      expect(harness.socket.sent.pop()).toMatchObject({ t: 'ping' });
      harness.receive({ t: 'pong', n: 0 });
    }
    expect([harness.sockets.length, harness.client.connection.freshness]).toEqual([1, 'live']);
  });

  test('reports it within three seconds, and is live again after a late response', () => {
    harness.advance(3_000);
    expect(harness.client.connection.freshness).toBe('reconnecting');
    harness.receive({ t: 'pong', n: 0 });
    expect([harness.sockets.length, harness.client.connection.freshness]).toEqual([1, 'live']);
  });

  test('replaces the socket, and gives each further attempt more time', () => {
    const counts = [4_500, 7_000, 2_000, 14_000, 3_000].map((milliseconds) => {
      harness.advance(milliseconds);
      return harness.sockets.length;
    });
    expect([harness.sockets[0]?.isClosed, counts]).toEqual([true, [2, 2, 3, 3, 4]]);
  });

  test('does not take a suspended page for a lost manager', () => {
    harness.timers = harness.timers.map((timer) => ({ ...timer, atMs: timer.atMs + 60_000 }));
    harness.advance(60_500);
    expect([harness.sockets.length, harness.client.connection.freshness]).toEqual([1, 'live']);
  });
});

test.each([
  ['behind a domain', 'https://skep.test', 2],
  ['only behind a domain', undefined, 1],
])('leaves a manager without a quorum %s', (_name, domainUrl, sockets) => {
  harness.client.start();
  harness.welcome(7, false, { quorum: false, domainUrl });
  for (let second = 0; second < 12; second += 1) {
    harness.advance(1_000);
    harness.receive({ t: 'pong', n: 0 });
  }
  expect(harness.sockets).toHaveLength(sockets);
});

test('resyncs on the same socket after a revision gap', () => {
  harness.client.start();
  harness.welcome(7);
  harness.receive({ t: 'delta', prev: 8, rev: 9, ts: 0, ops: [] });
  expect(harness.sockets).toHaveLength(1);
  expect(harness.socket.sent.at(-1)).toMatchObject({ t: 'hello', resume: { epoch: 'e', rev: 7 } });
  harness.receive({ t: 'delta', prev: 7, rev: 8, ts: 0, ops: [] });
  expect(harness.store.resume?.rev).toBe(7);
});

test('keeps the time at which quorum was first lost', () => {
  harness.client.start();
  harness.welcome(7);
  const health = { t: 'health', quorum: false, leader: null, lagMs: 0, deps: { db: 'ok' }, managers: [] };
  harness.receive(health);
  const since = harness.client.connection.frozenSinceMs;
  harness.advance(2_000);
  harness.receive(health);
  expect(harness.client.connection).toMatchObject({ quorum: false, frozenSinceMs: since });
  harness.receive({ ...health, quorum: true });
  expect(harness.client.connection.frozenSinceMs).toBeUndefined();
});

test('takes the manager list and the retry delay from a bye frame', () => {
  harness.client.start();
  harness.welcome(7);
  const other = { id: 'm2', name: 'm2', url: 'https://m2:8377', reachable: true, leader: true };
  harness.receive({ t: 'bye', code: 'shutdown', retryMs: 1_500, tryManagers: [other] });
  expect(harness.client.connection.managers).toEqual([other]);
  harness.advance(1_400);
  expect(harness.sockets).toHaveLength(1);
  harness.advance(200);
  expect(harness.sockets).toHaveLength(2);
});

test('stop closes the socket and clears all timers', () => {
  harness.client.start();
  harness.welcome(7);
  harness.client.stop();
  expect(harness.timers).toHaveLength(0);
  expect(harness.sockets[0]?.isClosed).toBe(true);
});
