import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, SetupTokenView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, type Clock, type RandomBytes } from '@skep/kernel';
import type { Cluster, User } from '@skep/model';
import { createUser } from '@skep/orchestrator/admin/access/access';
import { setSetupLink } from '@skep/orchestrator/admin/cluster/cluster';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { isSameSecret, newCredential, sha256Of } from '../access/credential.ts';
import { userTarget } from '../audit/targets.ts';
import { signInContext, toUpdateContext } from '../audit/writer.ts';
import { apiUrl, type ManagerConfig } from '../core/config.ts';
import { Ids } from '../core/ids.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../core/tokens.ts';
import type { Caller, RequestContext } from '../request/request-context.ts';
import { PasswordHasher } from './password.ts';
import { SignInThrottle } from './sign-in-throttle.ts';

const TOKEN_PREFIX = 'SKEPSET-';
const TOKEN_TTL_MS = 30 * 60_000;

/** Manages the one-time link that creates the first administrator. Root on a manager can always create a new link. */
@Injectable()
export class SetupService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(SignInThrottle) private readonly throttle: SignInThrottle,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  isSetUp(): boolean {
    return this.controlPlane.view((tx) => tx.count('user') > 0 || tx.cluster()?.sso !== undefined);
  }

  /** @throws SwarmError `permission_denied` for anyone but root on a manager host. */
  async createToken(caller: Caller): Promise<SetupTokenView> {
    if (caller.principal.kind !== 'local') {
      throw new SwarmError(
        'permission_denied',
        'only root on a manager host can create a setup link: swarm setup-link',
      );
    }
    const credential = newCredential(TOKEN_PREFIX, this.randomBytes);
    const { value: expiresAtMs } = await this.controlPlane.update(
      toUpdateContext(caller, { action: 'setup.token', target: { kind: 'cluster' } }),
      (tx) => {
        const expiry = tx.nowMs + TOKEN_TTL_MS;
        setSetupLink(tx, { tokenSha256: credential.sha256, expiresAtMs: expiry });
        return expiry;
      },
    );
    return {
      token: credential.text,
      url: `${apiUrl(this.config)}/setup#token=${credential.text}`,
      expiresAtMs,
    };
  }

  /**
   * Creates an administrator and invalidates the token, atomically.
   * @throws SwarmError `unauthenticated` for an invalid, used or expired token; `name_conflict`.
   */
  async setUp(request: RequestOf<'setUp'>['body'], context: RequestContext): Promise<User> {
    const attempt = { subject: 'the set-up link', address: context.from };
    this.throttle.begin(attempt);
    const digest = sha256Of(request.token);
    const assertToken = (cluster: Cluster, nowMs: number): void => {
      const { setup } = cluster;
      if (setup === undefined || setup.expiresAtMs <= nowMs || !isSameSecret(setup.tokenSha256, digest)) {
        throw new SwarmError(
          'unauthenticated',
          'the setup link is invalid, already used or older than 30 minutes; create a new one on a manager host: swarm setup-link',
        );
      }
    };
    this.controlPlane.view((tx) => {
      assertToken(requireCluster(tx), this.clock.nowMs());
    });
    this.throttle.succeeded(attempt);
    const passwordHash = await this.hasher.hash(request.password);
    const { value } = await this.controlPlane.update(
      signInContext<User>(request.username, context, { action: 'setup', target: userTarget }),
      (tx) => {
        assertToken(requireCluster(tx), tx.nowMs);
        setSetupLink(tx, undefined);
        return createUser(
          tx,
          defined({
            name: request.username,
            role: 'admin',
            passwordHash,
            locale: request.locale,
          }),
          this.ids,
        );
      },
    );
    return value;
  }
}
