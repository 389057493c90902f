import type { NotificationChannel } from '@skep/model';
import { expect, test } from 'vitest';

import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { updateCluster } from './cluster.ts';
import { removeNotificationChannel, setNotificationChannel, setNotified } from './notification.ts';

const channel = (name: string): NotificationChannel => ({
  name,
  place: { type: 'webhook', form: 'json', host: 'hooks.example.com' },
  least: 'warning',
  language: 'en',
  setAtMs: 1,
  sealed: 'x',
});

const notified = (atMs: number) => ({
  things: { backup: { atMs, severity: 'error' as const } },
  sentMs: [atMs],
});

test('replaces a channel by name, and allows at most 16 channels', () => {
  const store = new TestStore();
  for (let index = 0; index < 16; index += 1) {
    store.run((tx) => setNotificationChannel(tx, channel(`c${String(index)}`)));
  }
  store.run((tx) => setNotificationChannel(tx, { ...channel('c3'), least: 'error' }));
  expect(store.errorOf((tx) => setNotificationChannel(tx, channel('more')))).toMatch(/^resource_exhausted/);
  const channels = requireCluster(store.view).notificationChannels ?? [];
  expect(channels).toHaveLength(16);
  expect(channels.filter(({ least }) => least === 'error').map(({ name }) => name)).toEqual(['c3']);
  expect(store.errorOf((tx) => removeNotificationChannel(tx, 'more'))).toMatch(
    /^not_found: .*swarm notification ls/,
  );
});

test('clears the notification state when the last channel is removed', () => {
  const store = new TestStore();
  store.run((tx) => setNotificationChannel(tx, channel('a')));
  store.run((tx) => setNotificationChannel(tx, channel('b')));
  store.run((tx) => {
    setNotified(tx, notified(5));
  });
  store.run((tx) => removeNotificationChannel(tx, 'a'));
  expect(requireCluster(store.view).notified).toEqual(notified(5));
  store.run((tx) => removeNotificationChannel(tx, 'b'));
  expect(requireCluster(store.view)).not.toHaveProperty('notified');
});

test('recording a notification does not conflict with a concurrent settings update', () => {
  const store = new TestStore();
  const { spec, version } = requireCluster(store.view);
  for (const atMs of [5, 6]) {
    store.run((tx) => {
      setNotified(tx, notified(atMs));
    });
  }
  const change = (since: number): string =>
    store.errorOf((tx) =>
      updateCluster(tx, { spec: { ...spec, name: `at-${String(since)}` }, version: since }),
    );
  expect(requireCluster(store.view).version).toBeGreaterThan(version);
  expect(change(version)).toBe('not refused');
  expect(change(version)).toMatch(/^version_conflict/);
});
