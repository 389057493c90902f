import type { RequestOf } from '@skep/contract';
import { isMetadataAddress } from '@skep/controlplane';
import {
  decryptCredentials,
  encryptCredentials,
  type ChannelCredentials,
} from '@skep/controlplane/notifications';
import { SwarmError, defined, hostOf, type RandomBytes } from '@skep/kernel';
import type { Cluster, MailDestination, NotificationChannel } from '@skep/model';

type Body = RequestOf<'putNotificationChannel'>['body'];
type Destination = Body['destination'];

interface ChannelContext {
  readonly name: string;
  readonly setAtMs: number;
  readonly randomBytes: RandomBytes;
}

/**
 * Validates a request and returns the channel to store. Omitted credentials keep their previous values.
 * @throws SwarmError `invalid_argument` that names the field.
 */
export function toStoredChannel(
  cluster: Cluster,
  { destination, minSeverity, ...rest }: Body,
  { name, setAtMs, randomBytes }: ChannelContext,
): NotificationChannel {
  const previous = cluster.notificationChannels?.find((each) => each.name === name);
  const visible = publicDestination(destination, previous);
  assertAllowedHost('destination', visible.host);
  const stored = previous?.place.type === destination.type ? storedCredentials(cluster, previous) : {};
  const credentials =
    destination.type === 'webhook'
      ? webhookCredentials(destination, stored)
      : mailCredentials(destination, { stored, previous });
  return defined({
    ...rest,
    name,
    place: visible,
    least: minSeverity,
    setAtMs,
    sealed: encryptCredentials(cluster, credentials, randomBytes),
  });
}

/** @throws SwarmError `invalid_argument` that names the field. */
export function assertAllowedHost(field: string, hostAndPort: string): void {
  const host = hostOf(hostAndPort);
  if (isMetadataAddress(host)) {
    throw invalidField(field, `must not point to ${host}, which is a cloud metadata service`);
  }
}

/** Credentials that cannot be decrypted must be entered again. */
function storedCredentials(cluster: Cluster, { sealed }: NotificationChannel): ChannelCredentials {
  try {
    return decryptCredentials(cluster, sealed);
  } catch {
    return {};
  }
}

function publicDestination(
  destination: Destination,
  previous: NotificationChannel | undefined,
): NotificationChannel['place'] {
  if (destination.type === 'email') {
    const { password: _password, ...visible } = destination;
    return defined(visible);
  }
  const { url, signingKey: _signingKey, format, ...visible } = destination;
  const host = url === undefined ? undefined : new URL(url).host;
  const storedHost = previous?.place.type === 'webhook' ? previous.place.host : undefined;
  if (host === undefined && storedHost === undefined) {
    throw invalidField('destination.url', 'is required for a webhook');
  }
  return defined({ ...visible, form: format, host: host ?? storedHost ?? '' });
}

function webhookCredentials(
  { url, signingKey }: Extract<Destination, { type: 'webhook' }>,
  stored: ChannelCredentials,
): ChannelCredentials {
  if ((url ?? stored.url) === undefined) {
    throw invalidField('destination.url', 'is required for a webhook');
  }
  return defined({
    url: url ?? stored.url,
    signWith: signingKey === undefined ? stored.signWith : (signingKey ?? undefined),
  });
}

function mailCredentials(
  { password, ...destination }: Extract<Destination, { type: 'email' }>,
  {
    stored,
    previous,
  }: { readonly stored: ChannelCredentials; readonly previous: NotificationChannel | undefined },
): ChannelCredentials {
  if (destination.username === undefined) {
    if (password !== undefined) {
      throw invalidField('destination.username', 'is required when a password is set');
    }
    return {};
  }
  if (destination.security === 'none') {
    throw invalidField(
      'destination.security',
      'must be tls or starttls when a username is set, so that the password is not sent in plaintext',
    );
  }
  // A stored password is sent only to the server that it was entered for.
  const storedPassword =
    previous?.place.type === 'email' && isSameAccount(previous.place, destination)
      ? stored.password
      : undefined;
  if ((password ?? storedPassword) === undefined) {
    throw invalidField(
      'destination.password',
      `is required for ${destination.username} at ${destination.host}`,
    );
  }
  return defined({ password: password ?? storedPassword });
}

function isSameAccount(a: MailDestination, b: MailDestination): boolean {
  return a.host === b.host && a.port === b.port && a.username === b.username && a.caPem === b.caPem;
}

export function invalidField(path: string, problem: string): SwarmError {
  const message = `${path} ${problem}`;
  return new SwarmError('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
}
