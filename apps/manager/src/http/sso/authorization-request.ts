import { GOOGLE_ISSUER, type SsoOptions } from '@skep/model';

type RequestOptions = Pick<SsoOptions, 'issuer' | 'scopes' | 'promptsForConsent' | 'allowedDomains'>;

/** Providers reject scopes that they do not know, so the optional ones are requested only if `supported` lists them. */
export function scopesOf({ scopes }: RequestOptions, supported: readonly string[] = []): readonly string[] {
  const optional = ['offline_access', 'groups'].filter((scope) => supported.includes(scope));
  return scopes.length > 0 ? scopes : ['openid', 'profile', 'email', ...optional];
}

/** Returns the parameters of the authorization request that depend on the provider. */
export function providerParameters(options: RequestOptions): Readonly<Record<string, string>> {
  if (options.issuer !== GOOGLE_ISSUER) {
    return options.promptsForConsent ? { prompt: 'consent' } : {};
  }
  // Google has no `offline_access`, and issues a refresh token only after its consent screen. `hd` is only a hint.
  const [domain, other] = options.allowedDomains;
  const hint = domain === undefined ? {} : { hd: other === undefined ? domain : '*' };
  return { access_type: 'offline', prompt: 'consent', ...hint };
}
