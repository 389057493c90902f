import type { RequestOf } from '@skep/contract';
import { isMetadataAddress } from '@skep/controlplane';
import { openKeys, sealKeys, type ChannelKeys } from '@skep/controlplane/notifications';
import { SwarmError, defined, hostOf, type RandomBytes } from '@skep/kernel';
import type { Cluster, MailPlace, NotificationChannel } from '@skep/model';

type Body = RequestOf<'putNotificationChannel'>['body'];
type Place = Body['destination'];

interface Setting {
  readonly name: string;
  readonly setAtMs: number;
  readonly randomBytes: RandomBytes;
}

/**
 * Validates a request and returns the channel to store. Omitted credentials keep their previous values.
 * @throws SwarmError `invalid_argument` that names the field.
 */
export function channelOf(
  cluster: Cluster,
  { destination: place, minSeverity, ...rest }: Body,
  { name, setAtMs, randomBytes }: Setting,
): NotificationChannel {
  const former = cluster.notificationChannels?.find((each) => each.name === name);
  const shown = shownPlace(place, former);
  const host = hostOf(shown.host);
  if (isMetadataAddress(host)) {
    throw refused('destination', `must not point to ${host}, which is a cloud metadata service`);
  }
  const known = former?.place.type === place.type ? knownKeys(cluster, former) : {};
  const keys = place.type === 'webhook' ? webhookKeys(place, known) : mailKeys(place, { known, former });
  return defined({
    ...rest,
    name,
    place: shown,
    least: minSeverity,
    setAtMs,
    sealed: sealKeys(cluster, keys, randomBytes),
  });
}

/** Credentials that cannot be decrypted must be entered again. */
function knownKeys(cluster: Cluster, { sealed }: NotificationChannel): ChannelKeys {
  try {
    return openKeys(cluster, sealed);
  } catch {
    return {};
  }
}

function shownPlace(place: Place, former: NotificationChannel | undefined): NotificationChannel['place'] {
  if (place.type === 'email') {
    const { password: _password, ...shown } = place;
    return defined(shown);
  }
  const { url, signingKey: _signingKey, format, ...shown } = place;
  const host = url === undefined ? undefined : new URL(url).host;
  const knownHost = former?.place.type === 'webhook' ? former.place.host : undefined;
  if (host === undefined && knownHost === undefined) {
    throw refused('destination.url', 'is required for a webhook');
  }
  return defined({ ...shown, form: format, host: host ?? knownHost ?? '' });
}

function webhookKeys(
  { url, signingKey }: Extract<Place, { type: 'webhook' }>,
  known: ChannelKeys,
): ChannelKeys {
  if ((url ?? known.url) === undefined) {
    throw refused('destination.url', 'is required for a webhook');
  }
  return defined({
    url: url ?? known.url,
    signWith: signingKey === undefined ? known.signWith : (signingKey ?? undefined),
  });
}

function mailKeys(
  { password, ...place }: Extract<Place, { type: 'email' }>,
  { known, former }: { readonly known: ChannelKeys; readonly former: NotificationChannel | undefined },
): ChannelKeys {
  if (place.username === undefined) {
    if (password !== undefined) {
      throw refused('destination.username', 'is required when a password is set');
    }
    return {};
  }
  if (place.security === 'none') {
    throw refused(
      'destination.security',
      'must be tls or starttls when a username is set, so that the password is not sent in plaintext',
    );
  }
  // A stored password is sent only to the server that it was entered for.
  const kept =
    former?.place.type === 'email' && isSameLogin(former.place, place) ? known.password : undefined;
  if ((password ?? kept) === undefined) {
    throw refused('destination.password', `is required for ${place.username} at ${place.host}`);
  }
  return defined({ password: password ?? kept });
}

function isSameLogin(a: MailPlace, b: MailPlace): boolean {
  return a.host === b.host && a.port === b.port && a.username === b.username && a.caPem === b.caPem;
}

function refused(path: string, problem: string): SwarmError {
  const message = `${path} ${problem}`;
  return new SwarmError('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
}
