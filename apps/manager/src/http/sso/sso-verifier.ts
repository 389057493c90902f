import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { ssoLoop, type SsoLoop } from '@skep/controlplane/sso';
import { defined, errorMessage, type Clock, type RandomBytes } from '@skep/kernel';
import type { SsoSettings, SsoStatus } from '@skep/model';
import { countUnverifiableUsers } from '@skep/orchestrator/admin/access/sso-users';

import { Duties } from '../../core/duties.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { OidcClient } from './oidc-client.ts';

/** Runs the controller that verifies users with the real identity provider. */
@Injectable()
export class SsoVerifier {
  readonly loop: SsoLoop;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Duties) duties: Duties,
    @Inject(OidcClient) private readonly provider: OidcClient,
    @Inject(RANDOM_BYTES) randomBytes: RandomBytes,
    @Inject(FindingsService) findings: FindingsService,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    this.loop = duties.add(
      ssoLoop({ ...duties.ports, provider, randomBytes, confirmQuorum: () => controlPlane.catchUp() }),
      'anyLeader',
    );
    findings.addSource(() => ({ sso: this.loop.current?.status }));
  }

  status(): SsoStatus {
    return defined({ error: this.#refreshTokenError(), ...this.loop.current?.status });
  }

  /** Tests the connection, and records the result in the status. Returns the scopes of a sign-in. */
  async test(sso: SsoSettings): Promise<readonly string[]> {
    try {
      const scopes = await this.provider.probe(sso);
      await this.provider.assertClientAccepted(sso);
      this.loop.current?.onTested(sso, undefined);
      return scopes;
    } catch (error) {
      this.loop.current?.onTested(sso, errorMessage(error));
      throw error;
    }
  }

  #refreshTokenError(): string | undefined {
    const count = this.controlPlane.view((tx) => countUnverifiableUsers(tx, this.clock.nowMs()));
    return count === 0
      ? undefined
      : `the provider issued no refresh token (affected users: ${String(count)}), so they must sign in again after each check interval; allow the scope offline_access at the provider, or enable the consent prompt`;
  }
}
