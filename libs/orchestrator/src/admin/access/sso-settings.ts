import { SwarmError, defined } from '@skep/kernel';
import { type SsoOptions, type SsoSettings } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf, invalidField } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

const DEFAULTS: Omit<SsoOptions, 'issuer' | 'clientId'> = {
  displayName: 'SSO',
  consoleUrls: [],
  scopes: [],
  promptsForConsent: false,
  usernameClaim: 'preferred_username',
  groupsClaims: ['groups'],
  allowedGroups: [],
  allowedDomains: [],
  roleMappings: [],
  checkIntervalMs: 5 * 60_000,
  gracePeriodMs: 8 * 3_600_000,
};

/** An omitted field keeps its value. An empty `caPem` or `encryptedClientSecret` removes it. */
export type SsoChanges = { readonly [K in keyof SsoSettings]?: SsoSettings[K] | undefined };

/** @throws SwarmError `not_found`. */
export function requireSso(tx: ReadTx): SsoSettings {
  const { sso } = requireCluster(tx);
  if (sso === undefined) {
    throw new SwarmError('not_found', 'single sign-on is not configured; set it up with "swarm sso set"');
  }
  return sso;
}

/** @throws SwarmError `invalid_argument` that names the field. */
export function setSso(tx: WriteTx, changes: SsoChanges): SsoSettings {
  const cluster = requireCluster(tx);
  const previous = cluster.sso;
  const { issuer, clientId, caPem, encryptedClientSecret, ...rest } = {
    ...DEFAULTS,
    ...previous,
    ...defined(changes),
  };
  if (issuer === undefined || clientId === undefined) {
    const field = issuer === undefined ? 'issuer' : 'clientId';
    throw invalidField(field, `${field} is required to set up single sign-on`);
  }
  const sso: SsoSettings = defined({
    ...rest,
    issuer: canonicalIssuer(issuer),
    clientId,
    caPem: caPem === '' ? undefined : caPem,
    encryptedClientSecret: encryptedClientSecret === '' ? undefined : encryptedClientSecret,
  });
  // Another server, or the owner of another CA, would receive the stored secret.
  const isNewRecipient = sso.issuer !== previous?.issuer || sso.caPem !== previous.caPem;
  if (isNewRecipient && sso.encryptedClientSecret !== undefined && !changes.encryptedClientSecret) {
    throw invalidField('clientSecret', 'enter the client secret again to change the issuer or its CA');
  }
  assertConsistent(sso);
  tx.update('cluster', { ...cluster, sso, changedFrom: changedFromOf(cluster) });
  return sso;
}

/** Users and the rules for providers depend on the issuer, so its spelling must not matter. */
function canonicalIssuer(issuer: string): string {
  const { origin, pathname } = new URL(issuer);
  return pathname === '/' ? origin : origin + pathname;
}

function assertConsistent(sso: SsoSettings): void {
  if (sso.gracePeriodMs < 2 * sso.checkIntervalMs) {
    throw invalidField('gracePeriodMs', 'the grace period must be at least twice the check interval');
  }
  if (sso.scopes.length > 0 && !sso.scopes.includes('openid')) {
    throw invalidField('scopes', 'the scopes must include openid');
  }
  if (/^https:\/\/login\.microsoftonline\.com\/(?:common|organizations|consumers)\b/i.test(sso.issuer)) {
    throw invalidField(
      'issuer',
      'this issuer accepts accounts of every tenant; use https://login.microsoftonline.com/TENANT_ID/v2.0',
    );
  }
}

/** Its users lose access, but are not removed. @throws SwarmError `not_found`. */
export function removeSso(tx: WriteTx): SsoSettings {
  const removed = requireSso(tx);
  const { sso: _removed, ...cluster } = requireCluster(tx);
  tx.update('cluster', { ...cluster, changedFrom: changedFromOf(cluster) });
  return removed;
}
