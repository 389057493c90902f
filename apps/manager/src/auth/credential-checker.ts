import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, isSwarmError, type Clock } from '@skep/kernel';
import type { User } from '@skep/model';
import { isEnrollmentClosed } from '@skep/orchestrator/admin/access/second-factor';

import { FailureAudit } from '../audit/failure-audit.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import type { RequestContext } from '../request/request-context.ts';
import { PasswordHasher } from './password.ts';
import { FactorVerifier, type Proof } from './second-factor/factor-verifier.ts';
import { SignInThrottle } from './sign-in-throttle.ts';

/** Checks the passwords and second factors of local users, with rate limits and audit entries. */
@Injectable()
export class CredentialChecker {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(SignInThrottle) private readonly throttle: SignInThrottle,
    @Inject(FactorVerifier) private readonly verifier: FactorVerifier,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /**
   * Returns the user of a correct password, and audits a failure as `action`.
   * @throws SwarmError `unauthenticated`, with the same message for an unknown name and a wrong password;
   * `failed_precondition` if the password is not accepted from the internet; `resource_exhausted`.
   */
  async checkPassword(
    { username, password }: { readonly username: string; readonly password: string },
    context: RequestContext,
    action: string,
  ): Promise<User> {
    const user = this.controlPlane.view((tx) => tx.byName('user', username));
    const isValid = await this.verifyPassword(user, { username, password, from: context.from });
    if (!isValid || user === undefined || user.disabled === true) {
      const reason =
        user === undefined ? 'no such account' : isValid ? 'the account is disabled' : 'wrong password';
      this.failures.recordFailedAuthentication(context, defined({ action, user }), reason);
      throw new SwarmError('unauthenticated', 'incorrect username or password');
    }
    if (isEnrollmentClosed(user, context.isFromInternet, this.clock.nowMs())) {
      const reason = 'correct password from a public address, without a second factor';
      this.failures.recordFailedAuthentication(context, { action, user }, reason);
      throw new SwarmError(
        'failed_precondition',
        `an administrator needs a second factor to sign in from a public address or at a public host name; to set one up, sign in at a manager's private address, or run "swarm user update --link ${user.name}" as root on a manager, and open the link`,
      );
    }
    return user;
  }

  /** Consumes a second factor as {@link FactorVerifier.verify} does, and audits a rejection as `action`. */
  checkFactor(
    user: User,
    proof: Proof,
    context: RequestContext,
    action: string,
  ): ReturnType<FactorVerifier['verify']> {
    return this.verifier.verify(user, proof, context).catch((error: unknown) => {
      if (isSwarmError(error) && 'rejection' in error.details) {
        this.failures.recordFailedAuthentication(context, { action, user }, 'wrong second factor');
      }
      throw error;
    });
  }

  /** Verifies a user's password, with throttling. @throws SwarmError `resource_exhausted`. */
  verifyPassword(
    user: User | undefined,
    input: { readonly username: string; readonly password: string; readonly from: string },
  ): Promise<boolean> {
    const attempt = { subject: `account ${input.username.toLowerCase()}`, address: input.from };
    return this.throttle.run(
      attempt,
      () => this.hasher.verify(user?.passwordHash, input.password),
      (isValid) => isValid && user?.disabled !== true,
    );
  }
}
