import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import { ssoLoop, type SsoLoop } from '@skep/controlplane/sso';
import type { RandomBytes } from '@skep/kernel';

import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { OidcClient } from './oidc-client.ts';

/** Runs the controller that verifies users with the real identity provider. */
@Injectable()
export class SsoVerifier {
  readonly loop: SsoLoop;

  constructor(
    @Inject(CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(Duties) duties: Duties,
    @Inject(OidcClient) provider: OidcClient,
    @Inject(RANDOM_BYTES) randomBytes: RandomBytes,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    this.loop = duties.add(
      ssoLoop({ ...duties.ports, provider, randomBytes, confirmQuorum: () => controlPlane.catchUp() }),
    );
    findings.addSource(() => ({ sso: this.loop.current?.status }));
  }
}
