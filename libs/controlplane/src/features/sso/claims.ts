import { defined, escapeLine, isRecord, ownValue } from '@skep/kernel';
import { GOOGLE_ISSUER, SsoGroup, type SsoOptions } from '@skep/model';
import type { SsoIdentity } from '@skep/orchestrator/admin/access/sso-users';

const GROUPS_MAX = 500;
const TEXT_CHARS_MAX = 320;

/** The claims of the ID token, overridden by those of the UserInfo endpoint. */
export type Claims = Readonly<Record<string, unknown>> & { readonly sub: string };

type ClaimOptions = Pick<SsoOptions, 'issuer' | 'usernameClaim' | 'groupsClaims'>;

export function identityOf(claims: Claims, options: ClaimOptions): SsoIdentity {
  const email = textOf(claims['email']);
  const isEmailVerified = claims['email_verified'] === true || claims['email_verified'] === 'true';
  // Anyone can register a personal Google account with a company's address. Only `hd` proves that the company manages it.
  const domain =
    options.issuer === GOOGLE_ISSUER
      ? textOf(claims['hd'])
      : isEmailVerified
        ? /@([^@]+)$/.exec(email ?? '')?.[1]
        : undefined;
  const names = options.groupsClaims.filter((name) => name !== 'email' || isEmailVerified);
  return defined({
    issuer: options.issuer,
    subject: claims.sub,
    username: textOf(claimAt(claims, options.usernameClaim)) ?? email ?? '',
    email,
    domain: domain?.toLowerCase(),
    ...groupsOf(claims, names),
  });
}

function groupsOf(claims: Claims, names: readonly string[]): Pick<SsoIdentity, 'groups' | 'groupsError'> {
  const omitted = names.find((name) => claimAt(claims, name) === undefined && isOverage(claims, name));
  if (omitted !== undefined) {
    return {
      groups: [],
      groupsError: `the provider omitted the claim ${omitted}, because the account has too many groups; configure it to send only the groups that are assigned to this application`,
    };
  }
  const values = names.flatMap((name) => claimAt(claims, name));
  const groups = [...new Set(values.flatMap((value) => SsoGroup.safeParse(value).data ?? []))].sort();
  return groups.length > GROUPS_MAX
    ? {
        groups: [],
        groupsError: `the account has more than ${String(GROUPS_MAX)} groups; configure a group filter at the provider`,
      }
    : { groups };
}

/** Entra ID replaces a long list with a reference to its Graph API. */
function isOverage(claims: Claims, name: string): boolean {
  const references = claims['_claim_names'];
  return (
    (isRecord(references) && Object.hasOwn(references, name)) ||
    (name === 'groups' && claims['hasgroups'] !== undefined)
  );
}

/** Returns the claim with this name, or else at this path, such as `realm_access.roles`. */
function claimAt(claims: Claims, name: string): unknown {
  return (
    ownValue(claims, name) ??
    name
      .split('.')
      .reduce<unknown>((value, key) => (isRecord(value) ? ownValue(value, key) : undefined), claims)
  );
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' && value.length <= TEXT_CHARS_MAX
    ? escapeLine(value)
    : undefined;
}
