import { SwarmError } from '@skep/kernel';
import type { NotificationChannel, QueuedMessage } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import {
  decryptCredentials,
  type ChannelCredentials,
} from '../../cluster/credentials/channel-credentials.ts';
import type { CredentialUse } from '../../cluster/credentials/credential-audit.ts';
import type { Message } from './message.ts';

export interface DeliveryPorts {
  readonly view: <T>(fn: (tx: ReadTx) => T) => T;
  /** Makes one delivery attempt. Rejects with an error whose message is shown to users. */
  readonly send: (
    destination: NotificationChannel['place'],
    credentials: ChannelCredentials,
    message: Message,
  ) => Promise<void>;
  readonly auditCredentialUse: (use: CredentialUse) => void;
}

/** @throws SwarmError `not_found`. */
export function requireChannel(tx: ReadTx, name: string): NotificationChannel {
  const channel = tx.cluster()?.notificationChannels?.find((each) => each.name === name);
  if (channel === undefined) {
    throw new SwarmError(
      'not_found',
      `notification channel ${name} not found; list channels with "swarm notification ls"`,
    );
  }
  return channel;
}

/** Makes one delivery attempt, and audits the use of the channel's credentials. */
export async function deliver(
  ports: DeliveryPorts,
  { name, place, sealed }: NotificationChannel,
  message: Message,
): Promise<void> {
  const credentials = decryptCredentials(ports.view(requireCluster), sealed);
  const audit = (error?: unknown): void => {
    if (place.type === 'webhook' || place.username !== undefined) {
      const target = { kind: 'notificationChannel', name };
      ports.auditCredentialUse({ target, sentTo: place.host, error });
    }
  };
  try {
    await ports.send(place, credentials, message);
    audit();
  } catch (error) {
    audit(error);
    throw error;
  }
}

/** Makes one attempt to deliver a queued message, with the current settings of its channel. */
export async function deliverQueued(ports: DeliveryPorts, { channel, body }: QueuedMessage): Promise<void> {
  const current = ports.view((tx) => requireChannel(tx, channel));
  await deliver(ports, current, JSON.parse(body) as Message);
}
