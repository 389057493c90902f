import type { BodyOf, SsoView } from '@skep/contract';
import type { UserRole } from '@skep/model';

import { durationIn, durationText } from '../../ui/format/duration-field.ts';

/** The text of each field. A list has one item per line. */
export interface SsoForm {
  readonly displayName: string;
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly consoleUrls: string;
  readonly roleMappings: string;
  readonly allowedGroups: string;
  readonly allowedDomains: string;
  readonly scopes: string;
  readonly usernameClaim: string;
  readonly groupsClaims: string;
  readonly caPem: string;
  readonly checkIntervalMs: string;
  readonly gracePeriodMs: string;
}

const NEW_SETTINGS: Omit<SsoView, 'consoleUrls' | 'redirectUris'> = {
  displayName: 'SSO',
  issuer: '',
  clientId: '',
  hasClientSecret: false,
  roleMappings: [],
  allowedGroups: [],
  allowedDomains: [],
  scopes: [],
  promptsForConsent: false,
  usernameClaim: 'preferred_username',
  groupsClaims: ['groups'],
  checkIntervalMs: 300_000,
  gracePeriodMs: 28_800_000,
};

export function toSsoForm(stored: SsoView | undefined, origin: string): SsoForm {
  const sso = stored ?? { ...NEW_SETTINGS, consoleUrls: [origin] };
  return {
    displayName: sso.displayName,
    issuer: sso.issuer,
    clientId: sso.clientId,
    clientSecret: '',
    consoleUrls: sso.consoleUrls.join('\n'),
    roleMappings: sso.roleMappings.map(({ group, role }) => `${group}=${role}`).join('\n'),
    allowedGroups: sso.allowedGroups.join('\n'),
    allowedDomains: sso.allowedDomains.join('\n'),
    scopes: sso.scopes.join(' '),
    usernameClaim: sso.usernameClaim,
    groupsClaims: sso.groupsClaims.join(' '),
    caPem: sso.caPem ?? '',
    checkIntervalMs: durationText(sso.checkIntervalMs),
    gracePeriodMs: durationText(sso.gracePeriodMs),
  };
}

const itemsOf = (text: string, separator: RegExp): string[] =>
  text
    .split(separator)
    .map((item) => item.trim())
    .filter((item) => item !== '');

/** Converts the form. The managers validate the result, and name the field of an error. */
export function toSsoChanges(form: SsoForm): BodyOf<'patchSso'> {
  return {
    displayName: form.displayName.trim(),
    issuer: form.issuer.trim(),
    clientId: form.clientId.trim(),
    ...(form.clientSecret === '' ? {} : { clientSecret: form.clientSecret.trim() }),
    consoleUrls: itemsOf(form.consoleUrls, /\s/).map((url) => url.replace(/\/$/, '')),
    roleMappings: itemsOf(form.roleMappings, /\n/).map((line) => {
      // The name of an LDAP group contains `=` too.
      const [, group = line, role = ''] = /^(.*)=(.*)$/.exec(line) ?? [];
      return { group: group.trim(), role: role.trim() as UserRole };
    }),
    allowedGroups: itemsOf(form.allowedGroups, /\n/),
    allowedDomains: itemsOf(form.allowedDomains.toLowerCase(), /[\s,]/),
    scopes: itemsOf(form.scopes, /\s/),
    usernameClaim: form.usernameClaim.trim(),
    groupsClaims: itemsOf(form.groupsClaims, /\s/),
    caPem: form.caPem,
    checkIntervalMs: durationIn(form.checkIntervalMs, 0, Infinity) ?? 0,
    gracePeriodMs: durationIn(form.gracePeriodMs, 0, Infinity) ?? 0,
  };
}
