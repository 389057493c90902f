import type { BodyOf } from '@skep/contract';
import { encryptCredentials } from '@skep/controlplane/notifications';
import { defined, type RandomBytes } from '@skep/kernel';
import type { AuditDestination, Cluster } from '@skep/model';

import { assertAllowedHost, invalidField } from '../notifications/channel-input.ts';

const SYSLOG_PORTS = { tls: '6514', tcp: '514', udp: '514' } as const;

type Receiver = Omit<AuditDestination, 'id' | 'name' | 'start'>;

/** @throws SwarmError `invalid_argument`. The message never contains the URL, which can be a secret. */
export function toReceiver(
  { url, signingKey, caPem }: BodyOf<'putAuditDestination'>,
  cluster: Cluster,
  randomBytes: RandomBytes,
): Receiver {
  const parsed = /^(?:tls|tcp|udp|https?):\/\/[^\s@/][^\s@]*$/.test(url) ? URL.parse(url) : null;
  if (parsed === null || parsed.hostname === '' || parsed.port === '0') {
    throw invalidField(
      'url',
      'must be tls://HOST:PORT, tcp://HOST:PORT or udp://HOST:PORT for syslog, or an https:// or http:// URL without credentials',
    );
  }
  assertAllowedHost('url', parsed.host);
  const scheme = parsed.protocol.slice(0, -1);
  if (caPem !== undefined && scheme !== 'tls' && scheme !== 'https') {
    throw invalidField('caPem', 'requires a tls:// or https:// URL');
  }
  if (scheme === 'tls' || scheme === 'tcp' || scheme === 'udp') {
    if (parsed.pathname.length > 1 || parsed.search !== '') {
      throw invalidField('url', 'of a syslog server must not have a path');
    }
    if (signingKey !== undefined) {
      throw invalidField('signingKey', 'applies only to webhooks');
    }
    return defined({
      protocol: scheme,
      host: `${parsed.hostname}:${parsed.port || SYSLOG_PORTS[scheme]}`,
      caPem,
    });
  }
  if (signingKey === undefined) {
    throw invalidField('signingKey', 'is required for a webhook');
  }
  const encryptedCredentials = encryptCredentials(cluster, { url, signWith: signingKey }, randomBytes);
  return defined({ protocol: 'webhook', host: parsed.host, caPem, encryptedCredentials });
}
