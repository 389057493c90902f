import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import type { EgressPolicy } from '@skep/controlplane/notifications';
import { decryptSsoSecret, type Claims, type Refresh } from '@skep/controlplane/sso';
import { SwarmError, isDeepEqual, isRecord } from '@skep/kernel';
import type { SsoSettings } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type * as OpenId from 'openid-client';

import { CONTROL_PLANE, SSO_EGRESS } from '../../core/tokens.ts';
import { providerParameters, scopesOf } from './authorization-request.ts';
import { describeProviderError, httpStatusOf, oauthCodeOf } from './provider-errors.ts';
import { providerFetch } from './provider-fetch.ts';

/** Errors of the token endpoint that concern the user. All others are failures of the provider or the settings. */
const REJECTIONS: ReadonlySet<string | undefined> = new Set([
  'invalid_grant',
  'access_denied',
  'consent_required',
  'interaction_required',
  'login_required',
]);

/** The statuses of a UserInfo request that fails for a disabled user. Gitea responds with 200 and an HTML page. */
const USER_INFO_REJECTIONS: ReadonlySet<number | undefined> = new Set([200, 401, 403]);

/** The values that tie the provider's response to one authorization request. */
export interface SignInChecks {
  readonly redirectUri: string;
  readonly state: string;
  readonly nonce: string;
  readonly codeVerifier: string;
}

/** A cluster without single sign-on never loads the library. */
const loadLibrary = (): Promise<typeof OpenId> => import('openid-client');

/** The OpenID Connect relying party. */
@Injectable()
export class OidcClient {
  /** The provider's metadata. Each probe replaces it. */
  #discovered: { readonly settings: SsoSettings; readonly metadata: OpenId.ServerMetadata } | undefined;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(SSO_EGRESS) private readonly egress: EgressPolicy,
  ) {}

  /**
   * Checks the metadata and the signing keys. Returns the scopes of a sign-in.
   * @throws SwarmError `failed_precondition`.
   */
  async probe(settings: SsoSettings): Promise<readonly string[]> {
    const metadata = await this.#discover(settings);
    await this.#assertKeys(settings, metadata.jwks_uri ?? '').catch(failure('cannot read the signing keys'));
    return scopesOf(settings, metadata.scopes_supported);
  }

  /** Sends an invalid refresh token, because providers authenticate the client before they read it. */
  async assertClientAccepted(settings: SsoSettings): Promise<void> {
    const openId = await loadLibrary();
    await openId
      .refreshTokenGrant(await this.#configure(settings), 'connection-test')
      .catch((error: unknown) => {
        if (oauthCodeOf(error) === 'invalid_client' || httpStatusOf(error) === 401) {
          failure('the client ID or the client secret is wrong')(error);
        }
        if (oauthCodeOf(error) === undefined) {
          failure('cannot use the token endpoint')(error);
        }
      });
  }

  async authorizationUrl(settings: SsoSettings, checks: SignInChecks): Promise<string> {
    const openId = await loadLibrary();
    const config = await this.#configure(settings);
    return openId.buildAuthorizationUrl(config, {
      ...providerParameters(settings),
      scope: scopesOf(settings, config.serverMetadata().scopes_supported).join(' '),
      redirect_uri: checks.redirectUri,
      state: checks.state,
      nonce: checks.nonce,
      code_challenge: await openId.calculatePKCECodeChallenge(checks.codeVerifier),
      code_challenge_method: 'S256',
    }).href;
  }

  /** Redeems the authorization code in `query`. @throws SwarmError `failed_precondition`. */
  async exchange(
    settings: SsoSettings,
    checks: SignInChecks,
    query: string,
  ): Promise<{ claims: Claims; refreshToken: string | undefined }> {
    const openId = await loadLibrary();
    const config = await this.#configure(settings);
    openId.enableNonRepudiationChecks(config);
    const url = new URL(checks.redirectUri);
    url.search = query;
    try {
      const tokens = await openId.authorizationCodeGrant(config, url, {
        expectedState: checks.state,
        expectedNonce: checks.nonce,
        pkceCodeVerifier: checks.codeVerifier,
      });
      const claims = await claimsOf(config, tokens, tokens.claims()?.sub ?? '');
      return { claims, refreshToken: tokens.refresh_token };
    } catch (error) {
      return failure('single sign-on failed')(error);
    }
  }

  /**
   * Uses a refresh token. TLS authenticates the response (OpenID Connect Core 3.1.3.7), so a failed request for the signing
   * keys cannot lose a rotated token.
   */
  async refresh(settings: SsoSettings, grant: { subject: string; refreshToken: string }): Promise<Refresh> {
    const openId = await loadLibrary();
    const config = await this.#configure(settings);
    let tokens: Tokens | undefined;
    try {
      tokens = await openId.refreshTokenGrant(config, grant.refreshToken);
      const claims = await claimsOf(config, tokens, grant.subject);
      return { type: 'confirmed', claims, refreshToken: tokens.refresh_token };
    } catch (error) {
      // Some providers refresh the token of a disabled user, and only their UserInfo endpoint rejects it.
      const isRejected =
        tokens === undefined
          ? REJECTIONS.has(oauthCodeOf(error))
          : USER_INFO_REJECTIONS.has(httpStatusOf(error));
      const reason = describeProviderError(error);
      return isRejected
        ? { type: 'rejected', reason }
        : { type: 'failed', error: reason, refreshToken: tokens?.refresh_token };
    }
  }

  async #discover(settings: SsoSettings): Promise<OpenId.ServerMetadata> {
    const openId = await loadLibrary();
    const config = await openId
      .discovery(new URL(settings.issuer), settings.clientId, undefined, undefined, {
        [openId.customFetch]: providerFetch(settings.caPem, this.egress),
        execute: extensionsOf(openId, settings),
      })
      .catch(failure(`cannot read the metadata of ${settings.issuer}`));
    const metadata: OpenId.ServerMetadata = config.serverMetadata();
    this.#discovered = { settings, metadata };
    return metadata;
  }

  async #assertKeys({ caPem }: SsoSettings, url: string): Promise<void> {
    const request = { method: 'GET', headers: {}, body: undefined, redirect: 'manual' } as const;
    const response = await providerFetch(caPem, this.egress)(url, request);
    const body: unknown = response.ok ? await response.json() : undefined;
    if (!isRecord(body) || !Array.isArray(body['keys']) || body['keys'].length === 0) {
      throw new Error(`${url} returned no keys; configure a signing key, such as RS256, at the provider`);
    }
  }

  async #configure(settings: SsoSettings): Promise<OpenId.Configuration> {
    const openId = await loadLibrary();
    const known = isDeepEqual(this.#discovered?.settings, settings) ? this.#discovered?.metadata : undefined;
    const metadata = known ?? (await this.#discover(settings));
    const { clientId, encryptedClientSecret, caPem } = settings;
    let authentication = openId.None();
    if (encryptedClientSecret !== undefined) {
      const cluster = this.controlPlane.view(requireCluster);
      const secret = decryptSsoSecret(cluster, 'client secret', encryptedClientSecret);
      // Providers disagree about the encoding of Basic credentials, so it is the second choice.
      const isPostSupported = metadata.token_endpoint_auth_methods_supported?.includes('client_secret_post');
      authentication =
        (isPostSupported ?? true) ? openId.ClientSecretPost(secret) : openId.ClientSecretBasic(secret);
    }
    const config = new openId.Configuration(metadata, clientId, undefined, authentication);
    config[openId.customFetch] = providerFetch(caPem, this.egress);
    extensionsOf(openId, settings).forEach((extend) => extend(config));
    return config;
  }
}

type Tokens = Pick<OpenId.TokenEndpointResponse, 'access_token' | 'refresh_token'> &
  Pick<OpenId.TokenEndpointResponseHelpers, 'claims'>;

/** The settings accept an HTTP issuer only on loopback. */
function extensionsOf(
  openId: typeof OpenId,
  { issuer }: SsoSettings,
): ((config: OpenId.Configuration) => void)[] {
  // oxlint-disable-next-line typescript/no-deprecated -- The library marks it only to make its use stand out.
  return issuer.startsWith('http:') ? [openId.allowInsecureRequests] : [];
}

async function claimsOf(config: OpenId.Configuration, tokens: Tokens, subject: string): Promise<Claims> {
  const idClaims = tokens.claims();
  if (idClaims !== undefined && idClaims.sub !== subject) {
    throw new Error('the ID token belongs to another account');
  }
  const openId = await loadLibrary();
  const hasUserInfo = config.serverMetadata().userinfo_endpoint !== undefined;
  const userInfo = hasUserInfo ? await openId.fetchUserInfo(config, tokens.access_token, subject) : {};
  return { ...idClaims, ...userInfo, sub: subject };
}

function failure(context: string): (cause: unknown) => never {
  return (cause) => {
    throw new SwarmError('failed_precondition', `${context}: ${describeProviderError(cause)}`);
  };
}
