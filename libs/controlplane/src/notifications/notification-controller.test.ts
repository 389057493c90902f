import { setImmediate } from 'node:timers/promises';

import { ManualClock } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { expect, test, vi } from 'vitest';

import { encryptCredentials } from './channel-credentials.ts';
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

function setUp(update: () => Promise<unknown>) {
  const tx = {
    cluster: () => CLUSTER,
    get: () => undefined,
    list: () => [],
    byName: () => undefined,
  } as unknown as ReadTx;
  /** Completes each request that was started. */
  const requests: (() => void)[] = [];
  const timers = { after: vi.fn((_delayMs: number, _run: () => void) => () => undefined) };
  const ports: NotificationPorts = {
    clock: new ManualClock(),
    timers,
    log: { debug: vi.fn(), info: vi.fn(), warn: vi.fn() },
    hostname: 'm1',
    newId: () => 'id',
    view: (fn) => fn(tx),
    update: update as NotificationPorts['update'],
    watch: vi.fn(),
    autoscalers: () => [],
    usage: () => ({
      node: () => undefined,
      task: () => undefined,
      route: () => undefined,
      requests: () => undefined,
    }),
    send: () => new Promise((resolve) => requests.push(resolve)),
    auditCredentialUse: vi.fn(),
  };
  const events = { recent: () => EVENTS } as unknown as VolumeEvents;
  return { controller: new NotificationController(ports, events), requests, timers };
}

test('sends nothing when the record cannot be committed', async () => {
  const { controller, requests } = setUp(() => Promise.reject(new Error('no quorum')));
  expect(await controller.reconcile()).toBe(10_000);
  expect(requests).toEqual([]);
});

test('drains its queue for ten seconds after the term has ended', async () => {
  const { controller, requests, timers } = setUp(() => Promise.resolve());
  await controller.reconcile();
  expect(controller.deliveryStatus('team').waiting).toBe(3);
  controller.stop();
  requests[0]?.();
  await setImmediate();
  expect(requests).toHaveLength(2);

  const [delayMs, expire] = timers.after.mock.calls[0] ?? [];
  expect(delayMs).toBe(10_000);
  expire?.();
  requests[1]?.();
  await setImmediate();
  expect(requests).toHaveLength(2);
});
