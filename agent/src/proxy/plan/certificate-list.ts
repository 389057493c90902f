import { hash } from 'node:crypto';

import { memoizeByObject } from '@skep/kernel';
import { certificateChooser, terminatesTls } from '@skep/model';
import type { WireCertificate } from '@skep/wire';

import { HTTP2_FIRST } from './http2.ts';
import type { ProxyAssignment } from './proxy-input.ts';
import type { ServedClaim } from './route-map.ts';

/** The name in the self-signed certificate. */
export const FALLBACK_HOST = 'default.invalid';

const SAFE_HOST = /^(\*\.)?[a-z0-9][a-z0-9.-]*$/;
/** Matches no server name. The first entry of the list is HAProxy's default. */
export const DEFAULT_FILTER = '!*';

/**
 * Returns the entries of HAProxy's certificate list. A filter is the text after the file name: options and a host.
 * Each host gets its own copy of its certificate, so that HAProxy can replace it in one step.
 */
export function certificateEntries(
  claims: readonly ServedClaim[],
  { certificates, settings, nowMs }: ProxyAssignment,
): (readonly [filter: string, WireCertificate])[] {
  const choose = certificateChooser(certificates, nowMs);
  const terminated = claims.filter(({ host, route }) => terminatesTls(route) && SAFE_HOST.test(host));
  // Some gRPC clients also offer HTTP/1.1, but cannot use it.
  const grpcHosts = new Set(
    terminated.filter(({ route }) => route.protocol === 'h2c').map(({ host }) => host),
  );
  return [
    [DEFAULT_FILTER, choose(settings.defaultCertificate ?? FALLBACK_HOST) ?? choose(FALLBACK_HOST)] as const,
    ...[...new Set(terminated.map(({ host }) => host))].map(
      (host) => [grpcHosts.has(host) ? `[alpn ${HTTP2_FIRST}] ${host}` : host, choose(host)] as const,
    ),
  ].flatMap(([filter, certificate]) => (certificate === undefined ? [] : [[filter, certificate] as const]));
}

/** Returns the chain and the key. It keeps only the lines of PEM, because an empty line would end the payload of a runtime command. */
export function pemOf({ bundle: { chainPem, keyPem } }: WireCertificate): string {
  const lines = `${chainPem}\n${keyPem}`.split(/\r?\n/);
  return `${lines.filter((line) => /^([A-Za-z0-9+/=]+|-----[A-Z ]+-----)$/.test(line)).join('\n')}\n`;
}

export const digestOf = memoizeByObject((certificate: WireCertificate): string =>
  hash('sha256', pemOf(certificate)).slice(0, 16),
);
