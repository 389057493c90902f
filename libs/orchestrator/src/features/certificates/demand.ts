import { OBJECT_ID_LENGTH, sha256Hex } from '@skep/kernel';
import {
  certificateChooser,
  domainClaimsOf,
  proxySettingsOf,
  terminatesTls,
  type Certificate,
} from '@skep/model';
import { isPrivateHost } from '@skep/model/domain-name';
import type { ReadTx } from '@skep/store';

import { routeOwnersOf } from '../routes/route-owners.ts';

export type AutomaticSource = 'acme' | 'internal';

/** Leaves time to fix an order that fails. */
const SUCCESSION_LEAD_MAX_MS = 14 * 86_400_000;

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

/** Returns when the hosts of an uploaded certificate get automatic ones, in case no new one is uploaded. */
export function successionTimeOf({ bundle }: Certificate): number {
  const { notBeforeMs = 0, notAfterMs = 0 } = bundle ?? {};
  return notAfterMs - Math.min(SUCCESSION_LEAD_MAX_MS, (notAfterMs - notBeforeMs) / 6);
}

/** Returns a function that tests whether a host has an uploaded certificate that is far from its expiry. */
function lastingUploadTest(tx: DemandTx, nowMs: number): (host: string) => boolean {
  const choose = certificateChooser(
    tx.list('certificate').filter((each) => each.source === 'uploaded' && successionTimeOf(each) > nowMs),
  );
  return (host) => choose(host) !== undefined;
}

/** Returns the hosts that need an automatic certificate, with their issuer. */
export function automaticHostsOf(tx: DemandTx, nowMs: number): Map<string, AutomaticSource> {
  const hasLastingUpload = lastingUploadTest(tx, nowMs);
  return new Map([...tlsHostsOf(tx)].filter(([host]) => !hasLastingUpload(host)));
}

/** Returns the hosts that depend on each certificate, by its ID. Until its upload expires, a host can depend on two. */
export function certificateUsage(tx: DemandTx, nowMs: number): ReadonlyMap<string, string[]> {
  const choose = certificateChooser(tx.list('certificate'), nowMs);
  const hasLastingUpload = lastingUploadTest(tx, nowMs);
  const routed = tlsHostsOf(tx);
  const { defaultCertificate } = proxySettingsOf(tx.cluster());
  const hosts = new Set([
    ...routed.keys(),
    ...(defaultCertificate === undefined ? [] : [defaultCertificate]),
  ]);
  const usage = new Map<string, string[]>();
  for (const host of [...hosts].sort()) {
    const served = choose(host);
    const ids = [
      ...(served?.source === 'uploaded' ? [served.id] : []),
      ...(routed.has(host) && !hasLastingUpload(host) ? [certificateIdOf('automatic', host)] : []),
    ];
    for (const id of ids) {
      const users = usage.get(id) ?? [];
      users.push(host);
      usage.set(id, users);
    }
  }
  return usage;
}
