import { setImmediate } from 'node:timers/promises';

import { ManualClock } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { expect, test, vi } from 'vitest';

import { encryptCredentials } from '../../cluster/credentials/channel-credentials.ts';
import { NotificationController, type NotificationPorts } from './notification-controller.ts';
import type { VolumeEvent, VolumeEvents } from './volume-events.ts';

const KEY_SOURCE = { id: 'c', ca: { certificatePem: '', keyPem: 'key', fingerprint: '' } };
const CLUSTER = {
  ...KEY_SOURCE,
  spec: { name: 'test' },
  notified: { things: {}, sentMs: [] },
  notificationChannels: [
    {
      name: 'team',
      place: { type: 'webhook', form: 'json', host: 'hook' },
      least: 'info',
      language: 'en',
      sealed: encryptCredentials(KEY_SOURCE, {}, (count) => new Uint8Array(count)),
    },
  ],
} as unknown as Cluster;

/** Events with different causes, so that each is a separate message. */
const EVENTS = ['volume.removed', 'volume.move-failed', 'volume.restore-failed'].map(
  (action): VolumeEvent => ({
    id: action,
    record: { type: 'event', atMs: 0, action, severity: 'error', target: { kind: 'volume' }, message: '' },
  }),
);

function setUp(outcome: 'committed' | 'rejected' | 'inDoubt') {
  let cluster = CLUSTER;
  let idCount = 0;
  const tx = {
    cluster: () => cluster,
    update: (_kind: string, next: Cluster) => (cluster = next),
    get: () => undefined,
    list: () => [],
    byName: () => undefined,
  } as unknown as WriteTx;
  /** The requests that were started. */
  const requests: { id: string; complete: () => void }[] = [];
  const timers = { after: vi.fn((_delayMs: number, _run: () => void) => () => undefined) };
  const ports: NotificationPorts = {
    clock: new ManualClock(),
    timers,
    log: { debug: vi.fn(), info: vi.fn(), warn: vi.fn() },
    hostname: 'm1',
    newId: () => String((idCount += 1)),
    view: (fn) => fn(tx),
    update: (_context, fn) => {
      const value = outcome === 'rejected' ? undefined : fn(tx);
      return outcome === 'committed'
        ? Promise.resolve({ value: value as never, rev: 1 })
        : Promise.reject(new Error('no quorum'));
    },
    watch: vi.fn(),
    health: () => ({
      findings: [],
      pending: [],
      checks: [],
      incomplete: new Set(),
      unsettled: new Set(),
      isFrozen: false,
      rev: 0,
    }),
    send: (_to, _credentials, { id }) => new Promise((complete) => requests.push({ id, complete })),
    auditCredentialUse: vi.fn(),
  };
  const events = { recent: () => EVENTS } as unknown as VolumeEvents;
  const elect = (signal = new AbortController().signal): NotificationController =>
    new NotificationController(ports, events, { signal, wake: vi.fn() });
  return { elect, requests };
}

test.each([
  ['sends nothing when the record cannot be committed', 'rejected', 0],
  ['sends a message whose record was committed without a response', 'inDoubt', 1],
] as const)('%s', async (_title, outcome, count) => {
  const { elect, requests } = setUp(outcome);
  await expect(elect().reconcile()).rejects.toThrow('no quorum');
  expect(requests).toHaveLength(count);
});

test('a new leader sends the undelivered messages with the same IDs, and the former one stops', async () => {
  const { elect, requests } = setUp('committed');
  const complete = async (): Promise<void> => {
    requests.at(-1)?.complete();
    await setImmediate();
  };
  const term = new AbortController();
  const former = elect(term.signal);
  await former.reconcile();
  await complete();
  await former.reconcile();
  term.abort();
  await complete();

  const next = elect();
  await next.reconcile();
  await complete();
  await complete();
  await next.reconcile();
  expect(requests.map(({ id }) => id)).toEqual(['1', '2', '2', '3']);
  expect(elect().deliveryStatus('team').waiting).toBe(0);
});
