import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { auditOfSsoChange, decryptSsoSecret, encryptSsoSecret, identityOf } from '@skep/controlplane/sso';
import { SwarmError, isSwarmError, isWithinLast, type Clock, type RandomBytes } from '@skep/kernel';
import type { SsoSettings, User } from '@skep/model';
import { requireSso } from '@skep/orchestrator/admin/access/sso-settings';
import { findSsoUser, signInSsoUser, type Confirmation } from '@skep/orchestrator/admin/access/sso-users';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { z } from 'zod';

import { newCredential } from '../../access/credential.ts';
import { FailureAudit } from '../../audit/failure-audit.ts';
import { PasswordHasher } from '../../auth/password.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import type { RequestContext } from '../../request/request-context.ts';
import { AddressLimit } from './address-limit.ts';
import { CALLBACK_PATH, consoleOriginsOf } from './console-origins.ts';
import { OidcClient } from './oidc-client.ts';

const REQUEST_TTL_MS = 10 * 60_000;
/** A company's users often share one address. */
const REQUESTS_PER_MINUTE = 240;

/** The browser keeps it in encrypted form, so that any leader can complete the sign-in. */
const SignInRequest = z.strictObject({
  issuer: z.string(),
  startedAtMs: z.int(),
  redirectUri: z.string(),
  state: z.string(),
  nonce: z.string(),
  codeVerifier: z.string(),
});
type SignInRequest = z.infer<typeof SignInRequest>;

/** Runs the authorization code flow with PKCE. */
@Injectable()
export class SsoSignIn {
  readonly #limit = new AddressLimit(REQUESTS_PER_MINUTE, 'sign-in requests');

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(OidcClient) private readonly client: OidcClient,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  async start(origin: string, { from }: RequestContext): Promise<ResponseOf<'startSsoSignIn'>> {
    this.#limit.count(from, this.clock.nowMs());
    const sso = this.controlPlane.view(requireSso);
    const origins = this.controlPlane.view((tx) => consoleOriginsOf(tx, sso, this.config));
    if (!origins.includes(origin)) {
      throw new SwarmError(
        'failed_precondition',
        `single sign-on is not enabled for this address of the console; open ${origins[0] ?? ''}, or ask an administrator to add the address to the console URLs`,
      );
    }
    const request: SignInRequest = {
      issuer: sso.issuer,
      startedAtMs: this.clock.nowMs(),
      redirectUri: origin + CALLBACK_PATH,
      state: this.#random(),
      nonce: this.#random(),
      codeVerifier: this.#random(),
    };
    const secret = { purpose: 'sign-in request', value: JSON.stringify(request) } as const;
    return {
      url: await this.client.authorizationUrl(sso, request),
      request: encryptSsoSecret(this.controlPlane.view(requireCluster), secret, this.randomBytes),
    };
  }

  /** Returns the user whom the provider has authenticated. Denials are audited. */
  async finish(body: RequestOf<'finishSsoSignIn'>['body'], context: RequestContext): Promise<User> {
    this.#limit.count(context.from, this.clock.nowMs());
    const sso = this.controlPlane.view(requireSso);
    const request = this.#decrypt(body.request, sso);
    let confirmation: Confirmation | undefined;
    try {
      confirmation = await this.#confirm(sso, request, body.query);
      return await this.#admit(confirmation, context);
    } catch (error) {
      if (isSwarmError(error, 'permission_denied') || isSwarmError(error, 'failed_precondition')) {
        const identity = confirmation?.identity;
        const user = identity && this.controlPlane.view((tx) => findSsoUser(tx, identity));
        const account = identity === undefined ? '' : `${identity.username} (${identity.subject}): `;
        const attempt = { action: 'session.create', ...(user === undefined ? {} : { user }) };
        this.failures.recordFailedAuthentication(context, attempt, account + error.message);
      }
      throw error;
    }
  }

  async #confirm(sso: SsoSettings, request: SignInRequest, query: string): Promise<Confirmation> {
    const verifiedAtMs = this.clock.nowMs();
    const { claims, refreshToken: value } = await this.client.exchange(sso, request, query);
    const cluster = this.controlPlane.view(requireCluster);
    const encryptedRefreshToken =
      value === undefined
        ? undefined
        : encryptSsoSecret(cluster, { purpose: 'refresh token', value }, this.randomBytes);
    return { identity: identityOf(claims, sso), verifiedAtMs, encryptedRefreshToken };
  }

  async #admit(confirmation: Confirmation, { from, requestId }: RequestContext): Promise<User> {
    const known = this.controlPlane.view((tx) => findSsoUser(tx, confirmation.identity));
    const passwordHash = known?.passwordHash ?? (await this.hasher.hash(this.#random()));
    const { value } = await this.controlPlane.update(
      { actor: { name: 'system', from, via: 'console' }, requestId, audit: auditOfSsoChange },
      (tx) => signInSsoUser(tx, { ...confirmation, passwordHash }, new Ids(this.randomBytes)),
    );
    const { suspension } = value.after.sso;
    if (suspension !== undefined) {
      throw new SwarmError('permission_denied', suspension);
    }
    return value.after;
  }

  #decrypt(ciphertext: string, { issuer }: SsoSettings): SignInRequest {
    let request: SignInRequest | undefined;
    try {
      const cluster = this.controlPlane.view(requireCluster);
      request = SignInRequest.parse(JSON.parse(decryptSsoSecret(cluster, 'sign-in request', ciphertext)));
    } catch {
      request = undefined;
    }
    if (
      request?.issuer !== issuer ||
      !isWithinLast(REQUEST_TTL_MS, request.startedAtMs, this.clock.nowMs())
    ) {
      throw new SwarmError(
        'unauthenticated',
        'the sign-in request is invalid or older than 10 minutes; sign in again',
      );
    }
    return request;
  }

  #random(): string {
    return newCredential('', this.randomBytes).text;
  }
}
