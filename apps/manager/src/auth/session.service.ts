import { Inject, Injectable } from '@nestjs/common';

import type { RequestOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, type Clock, type RandomBytes } from '@skep/kernel';
import type { User } from '@skep/model';
import {
  createSession,
  extendSession,
  removeExpiredSessions,
  removeSession,
} from '@skep/orchestrator/control/access';

import { newCredential } from '../access/credential.ts';
import { actorOf, sessionPrincipal, type Principal } from '../access/principal.ts';
import { FailureAudit } from '../audit/failure-audit.ts';
import { userTarget } from '../audit/targets.ts';
import { signInContext } from '../audit/writer.ts';
import { Ids } from '../core/ids.ts';
import { LEADER_WAIT_MS } from '../core/leader-client.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../core/tokens.ts';
import type { RequestContext } from '../request/request-context.ts';
import { PasswordHasher } from './password.ts';
import { SignInThrottle } from './sign-in-throttle.ts';

/** A session expires 12 hours after its last use, and after 7 days at the latest. */
export const SESSION_SLIDING_MS = 12 * 3_600_000;
export const SESSION_ABSOLUTE_MS = 7 * 86_400_000;
/** A session is extended at most this often, so that most reads cause no write. */
const EXTEND_EVERY_MS = 60_000;

export interface OpenedSession {
  readonly principal: Principal;
  readonly cookie: string;
  readonly maxAgeSeconds: number;
}

/** Creates, extends and removes sessions. Sessions are replicated, so they are valid on every manager. */
@Injectable()
export class SessionService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(SignInThrottle) private readonly throttle: SignInThrottle,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  /**
   * @throws SwarmError `unauthenticated`, with the same message for an unknown name and a wrong password;
   * `resource_exhausted`.
   */
  async signIn(
    { username, password }: RequestOf<'signIn'>['body'],
    context: RequestContext,
  ): Promise<OpenedSession> {
    const user = this.controlPlane.view((tx) => tx.byName('user', username));
    const isValid = await this.verifyPassword(user, { username, password, from: context.from });
    if (!isValid || user === undefined || user.disabled === true) {
      const reason =
        user === undefined ? 'no such account' : isValid ? 'the account is disabled' : 'wrong password';
      this.failures.recordFailedAuthentication(context, defined({ action: 'session.create', user }), reason);
      throw new SwarmError('unauthenticated', 'incorrect username or password');
    }
    return this.open(user, context);
  }

  /** Verifies a user's password, with throttling. @throws SwarmError `resource_exhausted`. */
  async verifyPassword(
    user: User | undefined,
    input: { readonly username: string; readonly password: string; readonly from: string },
  ): Promise<boolean> {
    const attempt = { subject: `account ${input.username.toLowerCase()}`, address: input.from };
    this.throttle.begin(attempt);
    try {
      const isValid = await this.hasher.verify(user?.passwordHash, input.password);
      if (isValid && user?.disabled !== true) {
        this.throttle.succeeded(attempt);
      }
      return isValid;
    } catch (error: unknown) {
      this.throttle.cancel(attempt);
      throw error;
    }
  }

  /** Opens a session for an authenticated user. */
  async open(user: User, context: RequestContext): Promise<OpenedSession> {
    const credential = newCredential('', this.randomBytes);
    const { value: expiresAtMs } = await this.controlPlane.update(
      signInContext<number>(user.name, context, { action: 'session.create', target: userTarget(user) }),
      (tx) => {
        removeExpiredSessions(tx);
        return createSession(
          tx,
          {
            userId: user.id,
            cookieSha256: credential.sha256,
            expiresAtMs: tx.nowMs + SESSION_SLIDING_MS,
            endsAtMs: tx.nowMs + SESSION_ABSOLUTE_MS,
            from: context.from,
          },
          this.ids,
        ).expiresAtMs;
      },
    );
    return {
      cookie: credential.text,
      maxAgeSeconds: SESSION_ABSOLUTE_MS / 1000,
      principal: sessionPrincipal(user, { expiresAtMs }, context.from),
    };
  }

  async signOut(principal: Principal, requestId: string): Promise<void> {
    const { sessionId } = principal;
    if (sessionId === undefined) {
      return;
    }
    await this.controlPlane.update(
      {
        actor: actorOf(principal),
        principal,
        requestId,
        timeoutMs: LEADER_WAIT_MS,
        audit: { action: 'session.remove', target: { kind: 'user', name: principal.name } },
      },
      (tx) => removeSession(tx, sessionId),
    );
  }

  needsExtension(principal: Principal): boolean {
    const { sessionExpiresAtMs } = principal;
    return (
      sessionExpiresAtMs !== undefined &&
      sessionExpiresAtMs - this.clock.nowMs() < SESSION_SLIDING_MS - EXTEND_EVERY_MS
    );
  }

  /** Extends a session, up to its absolute expiry. Returns the new expiry. */
  async extend(principal: Principal, requestId: string): Promise<number> {
    const { value } = await this.controlPlane.update(
      { actor: actorOf(principal), requestId, timeoutMs: LEADER_WAIT_MS },
      (tx) => {
        const sessionId = principal.sessionId ?? '';
        extendSession(tx, sessionId, tx.nowMs + SESSION_SLIDING_MS);
        return tx.get('session', sessionId)?.expiresAtMs;
      },
    );
    if (value === undefined) {
      throw new SwarmError('unauthenticated', 'the session has expired or was revoked; sign in again');
    }
    return value;
  }
}
