import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import { globalTimers } from '@skep/kernel/testing';
import { type Silence } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import { encryptCredentials } from '../../cluster/credentials/channel-credentials.ts';
import type { Message } from './message.ts';
import { OutageFile } from './outage-file.ts';
import { quorumNotifier } from './quorum-notifier.ts';

const KEY_SOURCE = { id: 'c', ca: { certificatePem: '', keyPem: 'key', fingerprint: '' } };
const CHANNEL = {
  name: 'team',
  place: { type: 'webhook', form: 'json', host: 'hook' },
  least: 'error',
  language: 'en',
  sealed: encryptCredentials(KEY_SOURCE, {}, (count) => new Uint8Array(count)),
};
const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn() };
const wait = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** Five managers, of which m1 and m2 survive. */
class Survivors {
  hasLeader = false;
  isReceiverDown = false;
  connected = ['m1', 'm2'];
  silences: Silence[] = [];
  readonly received: Message[] = [];
  readonly #tx = {
    cluster: () => ({
      ...KEY_SOURCE,
      spec: { name: 'test' },
      silences: this.silences,
      notificationChannels: [CHANNEL, { ...CHANNEL, name: 'backups', kinds: ['backup'] }],
    }),
    get: (_kind: string, id: string) => ({ id, spec: { name: id } }),
  } as unknown as ReadTx;

  get log(): string[] {
    return this.received.map(({ state, objects }) => `${state} ${objects[0]?.name ?? ''}`);
  }

  start(nodeId: string) {
    const managers = () =>
      ['m1', 'm2', 'm3', 'm4', 'm5'].map((id, raftId) => ({
        nodeId: id,
        raftId,
        addr: '',
        isConnected: this.connected.includes(id),
      }));
    const duty = quorumNotifier({
      clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
      timers: globalTimers,
      log,
      storage: new OutageFile(undefined, log),
      view: (fn) => fn(this.#tx),
      status: () => ({ nodeId, clusterId: 'c', term: 1, commitRev: 9, managers: managers() }),
      frozenSinceMs: () => (this.hasLeader ? undefined : 0),
      send: (_destination, _credentials, message) => {
        if (this.isReceiverDown) {
          return Promise.reject(new SwarmError('unavailable', 'no route'));
        }
        this.received.push(message);
        return Promise.resolve();
      },
      auditCredentialUse: vi.fn(),
    });
    duty.start();
    return duty;
  }
}

let world: Survivors;

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  world = new Survivors();
});

afterEach(() => {
  vi.useRealTimers();
});

test('one survivor sends one alert, despite a restart and a brief leader, and resolves it', async () => {
  const sender = world.start('m1');
  world.start('m2');
  await wait(40);
  sender.stop();
  sender.start();
  world.hasLeader = true;
  await wait(10);
  world.hasLeader = false;
  await wait(100);
  expect(world.log).toEqual(['problem m1']);
  expect(world.received[0]?.title).toContain('cannot reach m3, m4, m5');
  expect(world.received[0]?.next).toContain('do not force a new cluster');
  world.hasLeader = true;
  await wait(100);
  expect(world.log).toEqual(['problem m1', 'over m1']);
  expect(world.received[1]?.title).toBe('Manager m1 has a quorum again');
});

test('short elections do not add up to an alert', async () => {
  world.start('m1');
  for (const hasLeader of [false, true, false, true, true, true]) {
    world.hasLeader = hasLeader;
    await wait(20);
  }
  expect(world.log).toEqual([]);
});

test('the next survivor replaces a lost sender, with the same message ID', async () => {
  const sender = world.start('m1');
  world.start('m2');
  await wait(40);
  sender.stop();
  world.connected = ['m2'];
  await wait(40);
  expect(world.log).toEqual(['problem m1', 'problem m2']);
  expect(world.received[1]?.id).toBe(world.received[0]?.id);
});

test.each([
  [false, 40, ['problem m1']],
  [true, 600, ['problem m1', 'over m1']],
])('retries a failed delivery (quorum restored: %s)', async (hasLeader, downSeconds, expected) => {
  world.isReceiverDown = true;
  world.start('m1');
  await wait(downSeconds);
  Object.assign(world, { hasLeader, isReceiverDown: false });
  await wait(70);
  expect(world.log).toEqual(expected);
});

test('waits for the end of a silence', async () => {
  const match = { code: 'cluster.quorum' };
  world.silences = [
    { id: 's', match, reason: 'move', createdBy: 'ann', createdAtMs: 0, expiresAtMs: 100_000 },
  ];
  world.start('m1');
  await wait(99);
  expect(world.log).toEqual([]);
  await wait(3);
  expect(world.log).toEqual(['problem m1']);
});

test('the record survives a restart, and a damaged or unwritable file is not fatal', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-outage-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'outage.json');
  const state = { outage: { sinceMs: 5 }, queue: [] };
  writeFileSync(path, '{');
  await new OutageFile(path, log).save(state);
  expect(new OutageFile(path, log).state).toEqual(state);
  const unwritable = new OutageFile(join(dir, 'missing', 'outage.json'), log);
  await unwritable.save(state);
  expect(unwritable.state).toEqual(state);
});
