import { SwarmError, defined } from '@skep/kernel';
import type { NotificationChannel, NotificationState } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

const CHANNELS_MAX = 16;

/** Creates or replaces a channel by name. @throws SwarmError `resource_exhausted`. */
export function setNotificationChannel(tx: WriteTx, channel: NotificationChannel): NotificationChannel {
  const cluster = requireCluster(tx);
  const others = (cluster.notificationChannels ?? []).filter(({ name }) => name !== channel.name);
  if (others.length >= CHANNELS_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(CHANNELS_MAX)} notification channels is reached; remove one first`,
    );
  }
  const notificationChannels = [...others, channel].sort((a, b) => (a.name < b.name ? -1 : 1));
  tx.update('cluster', { ...cluster, notificationChannels, changedFrom: changedFromOf(cluster) });
  return channel;
}

/** @throws SwarmError `not_found`. */
export function removeNotificationChannel(tx: WriteTx, name: string): NotificationChannel {
  const cluster = requireCluster(tx);
  const channels = cluster.notificationChannels ?? [];
  const channel = channels.find((each) => each.name === name);
  if (channel === undefined) {
    throw new SwarmError(
      'not_found',
      `notification channel ${name} not found; list channels with "swarm notification ls"`,
    );
  }
  const remaining = channels.filter((each) => each !== channel);
  const { notified, ...rest } = cluster;
  const queue = notified?.queue?.filter((message) => message.channel !== name);
  tx.update('cluster', {
    ...rest,
    // Clear the state with the last channel, so that the next channel receives all firing alerts.
    ...(remaining.length === 0 || notified === undefined
      ? {}
      : { notified: defined({ ...notified, queue }) }),
    notificationChannels: remaining,
    changedFrom: changedFromOf(cluster),
  });
  return channel;
}

/** Records which alerts have been notified, and the messages to send. The write is versioned, so it overwrites no other. */
export function setNotified(tx: WriteTx, notified: NotificationState): void {
  const cluster = requireCluster(tx);
  tx.update('cluster', { ...cluster, notified, changedFrom: changedFromOf(cluster) });
}
