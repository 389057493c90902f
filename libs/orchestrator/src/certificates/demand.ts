import { OBJECT_ID_LENGTH, sha256Hex } from '@skep/kernel';
import {
  certificateChooser,
  domainClaimsOf,
  isPrivateHost,
  proxySettingsOf,
  terminatesTls,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { routeOwnersOf } from '../routes/route-owners.ts';

export type AutomaticSource = 'acme' | 'internal';

type DemandTx = Pick<ReadTx, 'find' | 'cluster' | 'list'>;

/** Derives the ID from the name, so that a repeated or concurrent write cannot create a second object. */
export function certificateIdOf(type: 'automatic' | 'uploaded', name: string): string {
  const bytes = Uint8Array.from(`${type}/${name.toLowerCase()}`, (character) => character.charCodeAt(0));
  return sha256Hex(bytes).slice(0, OBJECT_ID_LENGTH);
}

/** Returns the hosts whose TLS the proxy terminates. The oldest route that names an issuer selects it for the host. */
function tlsHostsOf(tx: DemandTx): Map<string, AutomaticSource> {
  const selected = new Map<string, AutomaticSource | undefined>();
  for (const { host, route, shadowedBy } of domainClaimsOf(routeOwnersOf(tx))) {
    if (shadowedBy === undefined && terminatesTls(route) && selected.get(host) === undefined) {
      const { certificate } = route;
      selected.set(host, certificate === 'acme' || certificate === 'internal' ? certificate : undefined);
    }
  }
  return new Map(
    [...selected].map(([host, source]) => [host, source ?? (isPrivateHost(host) ? 'internal' : 'acme')]),
  );
}

function uploadChooser(tx: DemandTx): (host: string) => { readonly id: string } | undefined {
  return certificateChooser(tx.list('certificate').filter(({ source }) => source === 'uploaded'));
}

/** Returns the hosts that need an automatic certificate, with their issuer. */
export function automaticHostsOf(tx: DemandTx): Map<string, AutomaticSource> {
  const uploadFor = uploadChooser(tx);
  return new Map([...tlsHostsOf(tx)].filter(([host]) => uploadFor(host) === undefined));
}

/** Returns the hosts that depend on each certificate, by its ID. */
export function certificateUsage(tx: DemandTx): ReadonlyMap<string, string[]> {
  const uploadFor = uploadChooser(tx);
  const hosts = new Set(tlsHostsOf(tx).keys());
  const { defaultCertificate } = proxySettingsOf(tx.cluster());
  if (defaultCertificate !== undefined && uploadFor(defaultCertificate) !== undefined) {
    hosts.add(defaultCertificate);
  }
  return Map.groupBy([...hosts].sort(), (host) => uploadFor(host)?.id ?? certificateIdOf('automatic', host));
}
